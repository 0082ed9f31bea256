// SPDX-License-Identifier: MIT
// Shows the outages of the group, and those of one name.

// --- The week's outages ---

const RECENT_ROWS = 8, FOLDED_NAMES = 3, ALL_NAMES = 1e6, RECENT_MS = 60000;
const recent = {dueAt: 0, restsUntil: 0, unfolded: new Set()};

// An outage of one or more names, in words: [when, who, why]. Unfolded, it has all that the API gives.
function tell({from, earlier, until, end, forgotten, count, total, missing, muted, names, shared, causes, reasons}, isUnfolded) {
	const begin = beginning(from, earlier);
	const isOneDay = until && dated(from).slice(0, 10) === dated(until).slice(0, 10);
	let when = `${begin} to ${isOneDay ? dated(until).slice(11, 16) : moment(until) || 'an unknown time'}`;
	if (end === 'lasts') when = `since ${begin}`;
	if (forgotten) when = `${begin} until forgotten`;

	const listed = isUnfolded ? names : names.slice(0, FOLDED_NAMES);
	let who = listed.map(n).join(', ') + (total > listed.length ? ` and ${total - listed.length} more` : '');
	if (shared) who = `all ${shared.total} with ${n(`${shared.key}=${shared.value}`)}` + (isUnfolded ? `: ${who}` : '');
	if (count > total) who += `, ${count} times`;
	if (missing && missing < total) who += `, ${missing} still missing`;

	const words = Object.entries(causes);
	if (isUnfolded || !words.length) words.push(...Object.entries(reasons));
	if (muted) words.push(['muted', muted]);
	return [when, who, words.map(([word, some]) => some < count ? `${some} ${word}` : word).join(', ')];
}

// Writes `text` into the element: as a button that folds and unfolds `key`, if the outage has more names to show.
function writeFoldable(element, text, {total, names, shared}, key) {
	if (total <= FOLDED_NAMES && !shared) return element.replaceChildren(text);
	if (!element.firstElementChild) element.replaceChildren(make('button'));
	const button = element.firstElementChild;
	write(button, text);
	set(button, 'aria-expanded', recent.unfolded.has(key));
	button.onclick = () => {
		if (!recent.unfolded.delete(key)) recent.unfolded.add(key);
		showRecent(recent.page);
		if (names.length < total) selectRecent(recent.limit);
	};
}

function showPastOutage(row, outage) {
	const {from, names, earlier, until, count, total, missing, muted, length_s} = outage, key = `${from} ${names[0]}`;
	const [when, who, why] = tell(outage, recent.unfolded.has(key));
	let length = '';
	if (count <= total) length = (earlier || !until ? 'at least ' : '') + lasting(length_s);
	set(row, 'class', missing > muted ? 'alarm' : '');
	write(row.childNodes[0], when);
	writeFoldable(row.childNodes[1], who, outage, key);
	write(row.childNodes[2], [why, length].filter(Boolean).join(' · '));
}

function showRecent(page) {
	const {from, unknown_s, matches, outages, largest, next} = recent.page = page;
	write($('period'), `${matches || 'None'} since ${moment(from)}` +
		(unknown_s >= 60 ? `; this agent was stopped or could not hear for ${lasting(unknown_s)}` : ''));
	showEach($('past'), outages, () => make('div', {}, make('dt'), make('dd'), make('dd')), showPastOutage);
	$('older').hidden = !next;
	$('largest').hidden = !largest;
	if (!largest) return;
	writeFoldable($('night'), tell(largest, recent.unfolded.has('largest')).filter(Boolean).join(', '), largest, 'largest');
}

// The agent reads its whole journal for this, so a request follows news, and a slow one a rest.
async function askRecent() {
	const wanted = () => pathOf('outages/recent', {limit: recent.limit, names: recent.unfolded.size && ALL_NAMES});
	const began = performance.now(), path = wanted();
	if (!fleet.page || recent.isAsking || began < Math.max(recent.dueAt, recent.restsUntil)) return;
	Object.assign(recent, {isAsking: true, dueAt: began + RECENT_MS});
	const page = await askJson(path).catch(error => error);
	recent.isAsking = false;
	if (path !== wanted()) return selectRecent(recent.limit);
	recent.restsUntil = began + Math.min(20 * (performance.now() - began), REST_MAX_MS);
	$('recent').hidden = false;
	if (page.outages) return showRecent(page);
	write($('period'), sentence(page.message));
	recent.dueAt = 0;
}

function selectRecent(limit) {
	Object.assign(recent, {limit, dueAt: 0, restsUntil: 0});
	askRecent();
}

$('older').onclick = () => selectRecent(Math.min(5 * recent.limit, 10000));

// --- The week of one name ---

const DAY_MS = 86400000, WEEK_MS = 7 * DAY_MS, WEEK_REST_MS = 15000;
let week = {}; // the dialog's name, and the state of its requests

function describeOutage({from, earlier, until, length_s, reason, cause, dropped, forgotten}) {
	const isMuted = !until && fleet.rows.some(({name, muted}) => name === week.name && muted);
	const words = [reason, cause, isMuted && 'muted', dropped && (forgotten ? 'forgotten' : 'end unknown')];
	return [beginning(from, earlier), (dropped || earlier ? 'at least ' : '') + lasting(length_s) + (until ? '' : ' so far'),
		words.filter(Boolean).join(', '), until || isMuted ? '' : 'alarm'];
}

function showWeek({from, until, count, missing_s, availability, outages, unknown, next}) {
	const start = Date.parse(until) - WEEK_MS;
	const percent = time => Math.max(100 * (new Date(time ?? until) - start) / WEEK_MS, 0);
	const paint = (tone, least) => part => {
		const width = Math.max(percent(part.until) - percent(part.from), least);
		return draw('rect', {class: tone, x: `${Math.min(percent(part.from), 100 - width)}%`, width: `${width}%`, height: '100%'});
	};
	// An outage that is too short to see is widened. What precedes the listed ones is unknown.
	const isShort = part => percent(part.until) - percent(part.from) < .4;
	const gaps = [{from: start, until: next ? outages.at(-1).from : from}, ...unknown];
	$('strip').replaceChildren(draw('svg', {class: 'strip', role: 'img', 'aria-label': 'The last seven days, as listed below'},
		...outages.filter(part => !isShort(part)).map(paint('alarm', 0)), ...gaps.map(paint('fog', 0)),
		...outages.filter(isShort).map(paint('alarm', .4))));
	$('days').replaceChildren(...[moment(start), moment(start + WEEK_MS / 2), 'now'].map(text => make('span', {}, text)));
	const share = availability === null ? '' : ` There for ${Math.floor(1e4 * availability) / 100} % of the known time.`;
	const sum = (outages.some(({earlier}) => earlier) ? 'at least ' : '') + lasting(missing_s);
	write($('total'), `${count || 'No'} outage${count > 1 ? 's' : ''} since ${moment(from)}` +
		`${count ? `, ${sum} in all` : ''}.${share}`);
	showList($('outages'), outages.map(describeOutage));
}

// Keeps the open dialog current. The agent reads its whole journal for this, so a slow request is followed by a rest.
async function askWeek() {
	const asked = week, began = performance.now();
	if (!$('week').open || asked.isAsking || began < asked.restsUntil) return;
	if (fleet.rows.some(({name, reason}) => name === asked.name && reason === 'unseen')) {
		return write($('total'), 'This name is expected, and has not been seen.');
	}

	asked.isAsking = true;
	const page = await askJson(pathOf('outages', {name: asked.name, limit: 1000})).catch(error => error);
	Object.assign(asked, {isAsking: false, restsUntil: began + Math.min(10 * (performance.now() - began), WEEK_REST_MS)});
	if (asked !== week) return; // another name was opened meanwhile
	if (page.outages) showWeek(page);
	else write($('total'), `Cannot read the journal: ${quoted(page.message)}.`);
}

function openWeek({name}) {
	week = {name, restsUntil: 0};
	for (const id of ['strip', 'days', 'outages']) $(id).replaceChildren();
	write($('whose'), name);
	write($('total'), 'Reading the journal');
	$('week').showModal();
	askWeek();
}

// Call when a name has joined or left, so that the next poll reads the outages again.
function noteChange(name) {
	recent.dueAt = 0;
	if (name === week.name) week.restsUntil = 0;
}

for (const [tone, word] of [['there', 'online'], ['alarm', 'missing'], ['fog', 'unknown']]) $('legend').append(shape('disabled', tone), word);
$('close').onclick = () => $('week').close();
