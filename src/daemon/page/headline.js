// SPDX-License-Identifier: MIT
// Decides what the headline and the tab's title say, and shows them.

const VERDICTS = {ok: 'OK', degraded: 'Degraded', failed: 'Failed'};
const TONE_SHAPES = {ok: 'turn', degraded: 'come', failed: 'lost'};
const TROUBLES = ['failed', 'alarm', 'degraded']; // tones, the worst first
// With these causes of the verdict, a count without missing names may be wrong.
const DOUBTFUL_CAUSES = ['disconnected', 'member-silent', 'one-way', 'stations-unheard', 'overloaded', 'register-full'];

// Members of a strict group send no beacons, so the register may lack them.
const serves = about => Boolean(about.service || about.strict);

// The rule: an all-clear needs a current response of an agent that hears its group. The first match wins.
// Returns the `text` and its `tone`. `doubt` says why the page has only the last known state. `isCount` marks a count
// of names, which has the verdict beside it, and `isOld` says that even the verdict is not current.
function headlineOf({about, isJoined}) {
	const {state, causes} = about.verdict ?? {causes: []}, {missing, muted, total} = about.names ?? {};
	const verdict = {text: VERDICTS[state] ?? 'No verdict yet', tone: state};

	if (agent.failure) {
		const text = agent.failure.isRefusal ? 'Agent refuses access' : 'Agent does not respond';
		return {text, tone: 'failed', doubt: agent.failure.message, isOld: true};
	}
	if (Date.now() > agent.currentUntil) {
		return {text: 'Not up to date', tone: 'degraded', doubt: 'the browser has paused this page', isOld: true};
	}
	if (!isJoined) return {text: 'Not in this group', tone: 'failed', doubt: 'this agent is not in the group', isOld: true};

	// The verdict waits for some seconds before it reports a problem. The headline does not.
	if (!agent.link.up) {
		return {text: state === 'failed' ? verdict.text : 'Link down', tone: 'failed', doubt: "this agent's link is down"};
	}
	if (about.station) return verdict; // a station hears no other node, by design
	if (about.outdated && causes.length) return {...verdict, doubt: about.outdated};
	if (about.outdated) return {text: 'Cannot hear the group', tone: 'degraded', doubt: about.outdated};

	const hasCount = total > 0 && !serves(about);
	if (hasCount && missing) return {text: `${missing} of ${total} missing`, tone: 'alarm', isCount: true};

	const doubt = about.mono < agent.linkChangedAt ? "this agent's link has only just returned" : about.unconfirmed;
	if (doubt && causes.length) return {...verdict, doubt};
	if (doubt) return {text: 'Not confirmed yet', tone: 'degraded', doubt};
	if (!hasCount || causes.some(({code}) => DOUBTFUL_CAUSES.includes(code))) return verdict;

	if (muted) return {text: 'Nobody is missing', tone: '', isCount: true};
	return {text: total > 1 ? `All ${total} are there` : 'One is there', tone: 'ok', isCount: true};
}

// What is wrong in a group, as `text` and `tone`; or null. A fault of the whole agent heads the page anyway.
function troubleOf(group) {
	const headline = headlineOf(group), state = group.about.verdict?.state;
	if (headline.isOld || !agent.link.up) return null;
	if (TROUBLES.includes(headline.tone)) return headline;
	return TROUBLES.includes(state) ? {text: VERDICTS[state], tone: state} : null;
}

// The headline about the worst of the other groups, which replaces an all-clear of the shown one; or null.
function headlineElsewhere(shown) {
	const own = troubleOf(shown); // its verdict, which may have a cause that all groups share
	const others = [...agent.groups.values()].map(group => ({name: group.name, ...troubleOf(group)}))
		.filter(({text}) => text && text !== own?.text)
		.sort((a, b) => TROUBLES.indexOf(a.tone) - TROUBLES.indexOf(b.tone));
	if (!others.length) return null;

	const [{name, text, tone}, ...rest] = others;
	let more = '';
	if (rest.length) more = `, and ${rest.length} more group${rest.length > 1 ? 's' : ''}`;
	return {text: `${n(cut(name, 24))}: ${text}${more}`, tone};
}

// The verdict's summary names the leader only while there is no cause.
function summaryOf({about, steady}) {
	const {summary, causes} = about.verdict;
	if (!causes.length) return summary;
	if (steady) return `the steady leader is ${n(steady.name)}`;
	if (about.station || causes.some(({code}) => code === 'no-leader')) return '';
	return about.uses.steady ? 'no steady leader is known at the moment' : 'the members take turns, without a steady leader';
}

function showState(text, tone) {
	if ($('state').textContent !== text) $('state').replaceChildren(shape(TONE_SHAPES[tone] ?? 'there'), text);
	set($('state'), 'class', tone);
}

function showAdvice({causes = [], mode} = {}) {
	showList($('causes'), causes.map(cause => [cause.code, sentence(cause.sentence), sentence(cause.remedy), cause.state]));
	const order = {stopped: 'start', paused: 'resume'}[mode?.name];
	$('mode').hidden = !order;
	if (order) {
		showList($('mode'), [[sentence(mode.name) + (mode.node ? ` on ${n(mode.node)}` : ''), mode.reason ?? '',
			`By ${n(mode.issuer)}, ${span(mode.age_s)} ago. “actorctl ${order}” ends that.`]]);
	}
}

const countsOf = ({online, asleep, muted}) =>
	[`${online} online`, asleep && `${asleep} asleep`, muted && `${muted} offline and muted`].filter(Boolean).join(', ');

function showGroups() {
	for (const button of $('groups').childNodes) {
		const trouble = agent.groups.size > 1 ? troubleOf(button.group) : null;
		write(button.lastChild, trouble ? ` ${trouble.text}` : '');
		set(button.lastChild, 'class', trouble?.tone ?? '');
	}
}

// Labels the rest of the page, and the dialog that may cover it.
function showDoubt(group, doubt) {
	if (!doubt) group.knownAt = group.about.mono;
	const time = group.knownAt ? `as of ${clock.show(group.knownAt)}` : `from before ${clock.show(group.dark?.from ?? agent.openedAt)}`;
	document.body.classList.toggle('outdated', !!doubt);
	for (const label of [$('outdated'), $('caveat')]) {
		label.hidden = !doubt;
		write(label, doubt ? `Last known state, ${time}: ${quoted(doubt)}.` : '');
	}
}

function showHeadline(group) {
	const own = headlineOf(group), {text, tone, doubt, isCount, isOld} = own, {names, verdict} = group.about;
	const other = TROUBLES.includes(tone) ? null : headlineElsewhere(group);
	const title = other ? `${other.text} · ${agent.node}` : `${text} · ${group.name} · ${agent.node}`;
	if (document.title !== title) document.title = title;

	let answer = other; // it has the verdict beside it
	if (isCount && !other) answer = own;
	const present = [other && `This page shows ${n(group.name)}`, isCount && countsOf(names)];
	document.body.classList.toggle('answers', !!answer);
	document.body.classList.toggle('elsewhere', !!other);
	set($('state'), 'data-group', n(cut(group.name, 24)));
	$('answer').hidden = !answer;
	write($('headline'), answer?.text ?? '');
	set($('headline'), 'class', answer?.tone ?? '');
	write($('present'), present.filter(Boolean).join(': '));
	if (isCount) showState(VERDICTS[verdict.state] ?? 'No verdict yet', verdict.state);
	else showState(text, tone);

	write($('summary'), doubt ? '' : sentence(summaryOf(group)));
	showAdvice(isOld ? undefined : group.about.verdict);
	showDoubt(group, doubt);
}
