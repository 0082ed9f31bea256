// SPDX-License-Identifier: MIT
// Puts the parts together, and handles the choice of a group and the timeline's controls.

function showConnection() {
	const {failure, streamFailure, node, stopped, link} = agent;
	document.body.classList.toggle('stale', !!failure);
	document.body.classList.toggle('down', !!streamFailure || link.up === false);
	if (!node) write($('stream'), streamFailure ? sentence(streamFailure.message) : 'Connecting');
	else if (failure) write($('stream'), `No answer since ${clock.show(stopped)}`);
	else if (!link.up) write($('stream'), 'Link down');
	else write($('stream'), streamFailure ? `No events: ${streamFailure.message}` : 'Live');
}

function showPage() {
	const group = agent.shown, now = agent.stopped ?? clock.now();
	refresh.isDue = false;
	if (!group?.isRun) showConnection();
	if (!group) return;
	if ($('election').open) group.timeline.show(now, $('frame').clientWidth);
	if (group.isRun) return;
	group.expire(now - 2.5 * (group.about.parameters.gap ?? 0));
	if (group.about.hosts) {
		$('now').hidden = !group.about.service && !group.about.shards;
		showService(group);
		showShards(group);
		showHistory(group);
		if (serves(group.about) !== agent.serves) $('election').open = agent.serves = serves(group.about);
		for (const [role, isUsed] of Object.entries(group.about.uses)) document.body.classList.toggle(`no-${role}`, !isUsed);
	}
	showHeadline(group);
	showGroups();
	showSearch(group);
	showFacts(group);
	showHealth(group, now);
	showMarks(group);
	showColumns();
	write($('foot'), `${agent.events} events so far. Times are local, by the clock of ${n(agent.node)}, ` +
		`actord ${agent.version}.`);
}

function refresh() {
	// A hidden tab gets no animation frames, but its title is in sight.
	if (document.hidden && agent.shown && !agent.shown.isRun) showHeadline(agent.shown);
	if (!refresh.isDue) requestAnimationFrame(showPage);
	refresh.isDue = true;
}

// The name of the group after the URL's #.
function nameInUrl() {
	const name = location.hash.slice(1);
	try {
		return decodeURIComponent(name);
	} catch {
		return name; // it has a plain %
	}
}

function followUrl() {
	const group = agent.groups.get(nameInUrl()) ?? agent.groups.values().next().value;
	if (group !== agent.shown) chooseGroup(group);
}

function chooseGroup(group) {
	agent.shown = group;
	$('week').close();
	recent.unfolded.clear();
	$('frame').replaceChildren(group.timeline.svg);
	$('happened').replaceChildren(group.list);
	for (const button of $('groups').childNodes) set(button, 'aria-pressed', button.group === group);
	document.title = `${group.name} · ${agent.node}`;
	if (!group.isRun) askHistory(group);
	$('where').hidden = $('recent').hidden = $('largest').hidden = true;
	selectNames({page: null, rows: [], tag: '', key: null});
	selectRecent(RECENT_ROWS);
	refresh();
}

function groupOf(name) {
	let group = agent.groups.get(name);
	if (!group) {
		group = new Group(name);
		agent.groups.set(name, group);
		const button = make('button', {'aria-pressed': false}, make('bdi', {}, name), make('span'));
		button.group = group;
		button.onclick = () => {
			chooseGroup(group);
			history.replaceState(null, '', `#${encodeURIComponent(name)}`);
		};
		$('groups').append(button);
	}
	return group;
}

// Shows an event, and the decisions that were taken then.
async function explainEvent(event) {
	const detail = $('detail'), {because, ...rest} = event, list = make('ol');
	const close = make('button', {}, 'Close');
	close.onclick = () => { detail.hidden = true; };
	const title = make('h2', {}, `${event.event}, ${clock.show(event.mono)}`);
	detail.replaceChildren(make('div', {class: 'bar'}, title, close),
		make('pre', {}, JSON.stringify(rest, null, 2)), list);
	detail.hidden = false;
	detail.focus({preventScroll: true});
	let reasons = because;
	if (!reasons && !agent.shown.isRun) {
		reasons = (await askJson(`/v1/groups/${encodeURIComponent(event.group)}/why`)).because;
		reasons = reasons[0]?.mono > event.mono ? [] : reasons.filter(({mono}) => mono < event.mono + .05).slice(-4);
	}
	list.append(...(reasons ?? []).map(({mono, sentence}) => make('li', {}, `${clock.show(mono)}  ${sentence}`)));
	if (!list.firstChild) list.append('No earlier decision is recorded.');
}

let dragged = 0; // pixels, since a button was pressed
$('frame').onpointerdown = () => { dragged = 0; };
$('frame').onpointermove = move => {
	const {timeline} = agent.shown, {said} = move.target;
	set($('frame'), 'title', said ? `${said.event}, ${clock.show(said.mono)}` : '');
	dragged += move.buttons ? Math.abs(move.movementX) : 0;
	if (!move.buttons || dragged < 4) return;
	timeline.pan(-move.movementX / timeline.scale);
	refresh();
};
document.addEventListener('click', click => {
	const target = click.target.closest('#happened button') ?? (dragged < 4 && click.target.closest('[data-said]'));
	if (target) explainEvent(target.said).catch(() => {}); // the agent may be down
});
document.addEventListener('keydown', key => {
	if (key.key === 'Escape') $('detail').hidden = true;
	const step = {ArrowLeft: -.2, ArrowRight: .2, PageUp: -1, PageDown: 1, End: 1e9}[key.key];
	if (step && key.target.closest('.timeline')) {
		agent.shown.timeline.pan(step * agent.shown.timeline.span);
		key.preventDefault();
		refresh();
	}
});

for (const [seconds, title] of [[60, '1 min'], [600, '10 min'], [3600, '1 h'], [0, 'All']]) {
	const button = make('button', {'aria-pressed': seconds === 600}, title);
	button.onclick = () => {
		for (const other of $('spans').childNodes) set(other, 'aria-pressed', other === button);
		for (const group of [agent.shown, ...agent.groups.values()]) group.timeline.choose(seconds);
		refresh();
	};
	$('spans').append(button);
}
for (const [form, tone, word] of [['steady', 'steady', 'steady leader'], ['turn', 'turn', 'has the turn'],
	['come', '', 'joins'], ['left', '', 'leaves, gives up'], ['lost', 'alarm', 'lost'],
	['clash', 'alarm', 'two at once'], ['disabled', 'alarm', 'nobody leads'], ['disabled', 'soft', 'not known']]) {
	$('key').append(make('span', {class: form === 'turn' || form === 'clash' ? 'of-turn' : ''}, shape(form, tone), word));
}
$('election').ontoggle = refresh;
new ResizeObserver(refresh).observe($('frame'));
