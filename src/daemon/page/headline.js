// SPDX-License-Identifier: MIT
// Decides what the headline and the tab's title say, and shows them.

const VERDICTS = {ok: 'OK', degraded: 'Degraded', failed: 'Failed'};
const TONE_SHAPES = {ok: 'turn', degraded: 'come', failed: 'lost'};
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

function showCount({names: {online, asleep, muted}, verdict: {state}}) {
	showState(VERDICTS[state] ?? 'No verdict yet', state);
	write($('present'), [`${online} online`, asleep && `${asleep} asleep`, muted && `${muted} offline and muted`].filter(Boolean).join(', '));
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
	const {text, tone, doubt, isCount = false, isOld} = headlineOf(group);
	const title = `${text} · ${group.name} · ${agent.node}`;
	if (document.title !== title) document.title = title;

	document.body.classList.toggle('answers', isCount);
	$('answer').hidden = !isCount;
	write($('headline'), isCount ? text : '');
	set($('headline'), 'class', isCount ? tone : '');
	if (isCount) showCount(group.about);
	else showState(text, tone);

	write($('summary'), doubt ? '' : sentence(summaryOf(group)));
	showAdvice(isOld ? undefined : group.about.verdict);
	showDoubt(group, doubt);
}
