// SPDX-License-Identifier: MIT
// Shows who is there: the bars by label, and the list of names.

// The agent searches and pages, so the size of the fleet costs the browser nothing.
const PAGE_ROWS = 100, BARS_MAX = 12;
const REST_MAX_MS = 8000; // a slow response delays the next request, but a live page must not fall further behind
const fleet = {state: '', trail: [], rows: [], restsUntil: 0}; // `trail` has the end of each earlier page
const monoOf = time => Date.parse(time) / 1000 - clock.utc;
const CALENDAR = new Intl.DateTimeFormat('en-GB', {day: 'numeric', month: 'short'});
const moment = time => time ? `${CALENDAR.format(new Date(time))} ${dated(time).slice(11, 16)}` : '';
const beginning = (time, earlier) => (earlier ? 'before ' : '') + moment(time);
const tagsOf = about => Object.entries(about.tags ?? {}).map(([key, text]) => `${key}=${text}`).join(' ');

function lasting(s) {
	if (s < 60) return `${Math.max(Math.round(s), 0)} s`;
	return s < 100 ? '1 min' : span(s);
}

// `earlier` says that a state has begun before its time, unseen.
function ageOf({since, earlier}) {
	if (!since) return '';
	return (earlier ? 'at least ' : '') + lasting(clock.now() - monoOf(since));
}

function mutedText({muted, muted_until}) {
	if (!muted) return '';
	return muted_until ? `muted until ${moment(muted_until)}` : 'muted';
}

const NAME_COLUMNS = Object.entries({
	Name: s => s.name,
	State: s => [s.missing ? 'missing' : s.state, s.reason, s.until && `until ${moment(s.until)}`,
		mutedText(s), s.gateway && `via ${n(cut(s.gateway.name, 24))} (${s.gateway.state})`,
		s.duplicate && 'duplicate name', s.skipped && `unreadable: ${s.skipped.join(' ')}`].filter(Boolean).join(', '),
	For: ageOf,
	Since: s => beginning(s.since, s.earlier),
	Role: null, // see showMarks()
	Tags: tagsOf,
	'Last seen': s => moment(s.seen),
	Version: s => s.version,
	Address: s => s.ip,
});

// Gives `parent` one child for each item. Children are reused, which keeps the focus.
function showEach(parent, items, create, update) {
	while (parent.childNodes.length > items.length) parent.lastChild.remove();
	items.forEach((item, i) => update(parent.childNodes[i] ?? parent.appendChild(create()), item));
}

// The tag that best sets the missing names apart. A value with one name explains nothing.
function bestKey(keys, tags) {
	const score = key => tags.filter(tag => tag.key === key)
		.reduce((sum, {missing, total}) => sum + missing * (missing - 1) / total, key === 'site' ? .5 : 0);
	return keys.toSorted((a, b) => score(b) - score(a))[0];
}

function shareText(missing, muted, total) {
	if (missing) return `${missing} of ${total} missing`;
	if (muted) return `${muted} of ${total} muted and offline`;
	return `${total} of ${total} there`;
}

function showBars({tags}) {
	const keys = [...new Set(tags.map(tag => tag.key))].sort(byName);
	const key = keys.includes(fleet.key) ? fleet.key : bestKey(keys, tags);
	const values = tags.filter(tag => tag.key === key)
		.sort((a, b) => b.missing / b.total - a.missing / a.total || !a.muted - !b.muted || byName(a.value, b.value));
	$('where').hidden = !keys.length;
	write($('by'), `By ${n(cut(key ?? '', 24))}`);
	showEach($('tags'), keys.length > 1 ? keys : [], () => make('button'), (button, each) => {
		write(button, each);
		set(button, 'aria-pressed', each === key);
		button.onclick = () => selectNames({key: each, tag: ''});
	});
	const create = () => make('button', {}, make('bdi'), make('span', {class: 'alarm'}),
		draw('svg', {class: 'strip', 'aria-hidden': true},
			...['muted', 'alarm'].map(tone => draw('rect', {class: tone, height: '100%'}))), make('span'));
	showEach($('bars'), fleet.hasAllBars ? values : values.slice(0, BARS_MAX), create, (button, {value, missing, muted = 0, total, since, earlier}) => {
		const [title, age, bar, words] = button.childNodes, tag = `${key}=${value}`;
		write(title, value);
		write(age, missing ? `for ${ageOf({since, earlier})}` : '');
		const share = count => count && Math.max(100 * count / total, 2);
		set(bar.firstChild, 'width', `${share(missing) + share(muted)}%`); // the missing cover its beginning
		set(bar.lastChild, 'width', `${share(missing)}%`);
		write(words, shareText(missing, muted, total));
		set(words, 'class', missing ? 'alarm' : 'soft');
		set(button, 'aria-pressed', tag === fleet.tag);
		button.onclick = () => {
			selectNames({key, tag: tag === fleet.tag ? '' : tag});
			$('search').scrollIntoView({block: 'center'});
		};
	});
	$('more').hidden = values.length <= BARS_MAX;
	write($('more'), fleet.hasAllBars ? 'Show fewer' : `Show all ${values.length}`);
}

// What the election knows of a member, which may be newer than its row: [shape, tone, text].
function marksOf(group, row) {
	const {about, places} = group, {name} = row, member = group.members.get(name), isSelf = name === about.node;
	if (!member || row.station || row.state === 'offline') return [];
	if (member.gone) {
		const word = {expired: 'timed out'}[member.gone] ?? member.gone;
		const text = member.at ? `${word} ${clock.show(member.at)}` : word;
		return [[word in SHAPES ? word : 'lost', 'alarm', text]];
	}
	const leads = group.steady?.name === name, marks = [];
	if (leads) marks.push(['steady', 'steady', 'steady leader']);
	if (about.uses.turn && group.leader === name) marks.push(['turn', 'turn', about.strict ? 'leads' : 'has the turn']);
	if (about.uses.index && places.includes(name)) marks.push(['', '', `index ${places.indexOf(name) + 1} of ${places.length}`]);
	if (isSelf && about.role === 'silent') marks.push(['clash', 'alarm', 'its name is taken']);
	else if (member.back_by) marks.push(['away', '', `away until ${clock.show(member.back_by)}`]);
	else if (isSelf && !about.enabled) marks.push(['disabled', '', 'disabled']);
	else if (member.ready === false) marks.push(['unready', '', 'not ready']);
	const host = about.service && !leads && about.hosts.find(each => each.name === name);
	if (host) marks.push(host.able ? ['', '', 'ready to take over'] : ['', 'degraded', `cannot take over: ${quoted(host.reason)}`]);
	const proof = about.verdict.proved?.find(each => each.node === name);
	if (proof) marks.push(['', '', `proved by a drill ${span(proof.age_s)} ago, outage ${span(proof.outage_s)}`]);
	if (isSelf) marks.push(['', '', 'this node']);
	return marks;
}

function showMarks(group) {
	fleet.rows.forEach((row, i) => {
		const cell = $('rows').rows[i].cells[4], marks = marksOf(group, row);
		if (cell.shown === marks.join()) return;
		cell.shown = marks.join();
		cell.replaceChildren(...marks.map(([form, tone, text]) => make('span', {class: tone}, form && shape(form), text)));
	});
}

// The members of a strict group that the register lacks. Only a complete list shows who these are.
function strictRows({about}, names) {
	return (about.strict?.members ?? []).filter(({name}) => !names.some(row => row.name === name))
		.map(({name, here}) => ({name, state: here ? 'online' : 'unreachable'}));
}

// Omits the columns that are empty in all rows.
function showColumns() {
	const rows = [...$('rows').rows];
	[...$('titles').cells].forEach((title, i) => {
		const isEmpty = !rows.some(({cells}) => cells[i].textContent);
		for (const cell of [title, ...rows.map(({cells}) => cells[i])]) cell.toggleAttribute('hidden', isEmpty);
	});
}

function noMatch() {
	const filters = [fleet.state, fleet.tag].filter(Boolean).map(filter => `“${n(filter)}”`);
	if (!filters.length) return 'No name found';
	return `No name found with the ${filters.length > 1 ? 'filters' : 'filter'} ${filters.join(' and ')}`;
}

function showNames({counts, mutes, matches, offset, names, next}) {
	const isComplete = !next && !fleet.trail.length && !fleet.state && !fleet.tag && !$('search').value;
	fleet.rows = isComplete ? [...names, ...strictRows(agent.shown, names)] : names;
	for (const button of $('states').childNodes) {
		const state = button.value, count = state === 'muted' ? mutes : counts[state];
		button.hidden = state === 'muted' && !count && state !== fleet.state;
		if (button.hidden) write(button, '');
		else write(button, state ? `${count} ${state}` : `All ${counts.total}`);
		set(button, 'aria-pressed', state === fleet.state);
		button.classList.toggle('alarm', state === 'missing' && counts.missing > 0);
	}
	const create = () => make('tr', {}, ...NAME_COLUMNS.map((_, i) => i ? make('td') : make('th', {scope: 'row'}, make('button'))));
	showEach($('rows'), fleet.rows, create, ({cells}, row) => {
		NAME_COLUMNS.forEach(([, text], i) => text && write(i ? cells[i] : cells[0].firstChild, text(row) ?? ''));
		cells[0].firstChild.onclick = () => openWeek(row);
		cells[1].classList.toggle('alarm', row.missing || !!row.duplicate);
	});
	$('matches').hidden = isComplete;
	write($('matches'), names.length ? `${offset + 1} to ${offset + names.length} of ${matches}` : noMatch());
	$('back').hidden = !offset;
	$('next').hidden = !next;
	const trail = [...fleet.trail, next];
	$('next').onclick = () => turnPage(trail);
}

const pathOf = (route, query) => `/v1/groups/${encodeURIComponent(agent.shown.name)}/${route}?` + Object.entries(query)
	.filter(([, value]) => value).map(([key, value]) => `${key}=${encodeURIComponent(value)}`).join('&');

const namesPath = () => pathOf('names', {...fleet.state === 'muted' ? {muted: 1} : {state: fleet.state},
	tag: fleet.tag, search: $('search').value, after: fleet.trail.at(-1), limit: PAGE_ROWS, tags: 1});

// The rows of an earlier search are not shown as the result of one that has failed.
function showSearch({about}) {
	const failure = fleet.path !== namesPath() && (agent.failure ?? fleet.failure);
	$('names').hidden = !about.names || !fleet.page;
	$('fleet').hidden = $('paging').hidden = !!failure;
	$('unsearched').hidden = !failure;
	write($('unsearched'), failure ? `Cannot search: ${quoted(failure.message)}.` : '');
}

// One request runs at a time, and a slow one delays the next poll, which spares a large fleet's agent.
async function askNames() {
	const group = agent.shown, began = performance.now();
	if (!group?.about.names || fleet.isAsking) return;
	const path = namesPath();
	fleet.isAsking = true;
	const page = await askJson(path).catch(error => error);
	Object.assign(fleet, {isAsking: false, restsUntil: began + Math.min(10 * (performance.now() - began), REST_MAX_MS)});
	if (path !== namesPath()) return askNames();
	fleet.failure = page.counts ? null : page;
	if (fleet.failure) return;

	// The list has shrunk since the reader turned to this page.
	if (fleet.trail.length && (page.matches <= PAGE_ROWS || !page.offset)) return selectNames();
	if (fleet.trail.length && !page.names.length) return selectNames({trail: fleet.trail.slice(0, -1)});

	if (['missing', 'muted'].some(key => page.counts[key] !== fleet.page?.counts[key])) recent.dueAt = 0;
	Object.assign(fleet, {page, path});
	showBars(page);
	showNames(page);
	refresh();
	askRecent();
}

function selectNames(change) {
	Object.assign(fleet, {trail: []}, change);
	askNames();
}

function turnPage(trail) {
	selectNames({trail});
	$('names').scrollIntoView();
}

$('titles').append(...NAME_COLUMNS.map(([title]) => make('th', {scope: 'col'}, title)));
for (const state of ['', 'missing', 'online', 'asleep', 'muted']) {
	$('states').appendChild(make('button', {value: state})).onclick = () => selectNames({state});
}
$('search').oninput = () => selectNames();
$('back').onclick = () => turnPage(fleet.trail.slice(0, -1));
$('more').onclick = () => selectNames({hasAllBars: !fleet.hasAllBars});
