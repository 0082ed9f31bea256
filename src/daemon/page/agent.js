// SPDX-License-Identifier: MIT
// Reads the agent's events, and polls its state (doc/api.md).

// A response is overdue after PATIENCE_MS, which a slow link extends. A request is given up after TIMEOUT_MS.
const PATIENCE_MS = 3000, TIMEOUT_MS = 15000;

const agent = {
	groups: new Map(), link: {}, events: 0, shown: null,
	failure: null, // the error of the last poll, if it has failed or is overdue
	streamFailure: null, // the error that has ended the stream of events
	stopped: null, // when `failure` began; freezes the display
	currentUntil: 0, // by Date.now(), which also runs while the browser's host sleeps
	linkChangedAt: 0, // time of the last event about the link
};
const lacks = part => agent.without?.includes(part);

// --- Requests ---

const sleep = ms => new Promise(resolve => setTimeout(resolve, ms));
const noResponse = (detail = '') => new Error(`this agent does not respond${detail}`);
const refusal = message => Object.assign(new Error(message), {isRefusal: true});
let token = sessionStorage.getItem('token'), asking = null, heard = 0, stream = null;

function askForToken() {
	asking ??= new Promise(resolve => {
		$('gate').showModal();
		$('gate').onclose = () => {
			token = document.querySelector('#gate input').value;
			sessionStorage.setItem('token', token);
			asking = null;
			resolve();
		};
	});
	return asking;
}

// Throws errors whose message is meant for the user.
async function ask(path, headers, signal) {
	if (token) headers.Authorization = `Bearer ${token}`;
	const response = await fetch(path, {headers, signal, cache: 'no-store'}).catch(() => { throw noResponse(); });
	if (response.ok) return response;
	if (response.status === 401) {
		setFailure(refusal('this agent requires a token'));
		await askForToken();
		return ask(path, headers, signal);
	}

	const {error} = await response.json().catch(() => ({})); // a proxy's error is no JSON
	if (!error) throw noResponse(` (HTTP status ${response.status})`);
	throw response.status === 403 ? refusal(error) : new Error(error);
}

async function askJson(path) {
	const response = await ask(path, {}, AbortSignal.timeout(TIMEOUT_MS));
	return response.json().catch(() => { throw noResponse(); });
}

// --- The state ---

const pollPause = () => 2000 + 20 * (agent.shown?.members.size ?? 0);

function setFailure(failure) {
	agent.failure = failure;
	agent.stopped = failure ? agent.stopped ?? clock.now() : null;
	refresh();
}

// `age` is the longest time in ms for which the state may have been under way.
function takeState(state, age = 0) {
	// A slow response would set the clock back, and may be older than an event.
	if (age < 1000 || state.mono > clock.now()) clock.set(state.mono, state.time);
	if (state.mono >= agent.linkChangedAt) Object.assign(agent, {link: state.link, links: state.links});
	for (const key of ['node', 'version', 'mono', 'without']) agent[key] = state[key];
	agent.openedAt ??= state.mono;
	agent.currentUntil = Date.now() + pollPause() + TIMEOUT_MS;

	write($('node'), state.node);
	for (const group of agent.groups.values()) group.isJoined = false;
	for (const about of state.groups) Object.assign(groupOf(about.group), {isJoined: true}).reconcile(about);
	if (!agent.shown && agent.groups.size) {
		$('main').hidden = false;
		followUrl();
		addEventListener('hashchange', followUrl);
	}
	refresh();
}

// --- Events ---

function takeEvent(event) {
	if (event.event === 'state') {
		takeState(event);
		return setFailure(null);
	}
	if (/^(join|leave)$/.test(event.event)) noteChange(event.member);
	if (event.station) return; // no member; its state is polled
	if (!agent.node) clock.set(event.mono, event.time); // an event from the history
	const group = groupOf(event.group);
	if (!/^(steady|shards)$/.test(event.event)) agent.events++;
	const link = event.event.startsWith('link-') ? agent.link : agent.links?.find(({url}) => url === event.url);
	if (link) Object.assign(link, {up: event.event.endsWith('-up'), reason: event.reason});
	if (link === agent.link) agent.linkChangedAt = event.mono;
	if (event.mono < group.lastAt - 1) location.reload(); // the host has rebooted
	group.take(event);
	if (/^(verdict|link-up)$/.test(event.event)) pollSoon();
	refresh();
}

// Detects missed events by their identifiers.
function noteId(id) {
	const next = readEvents.last?.replace(/\d+$/, number => +number + 1) ?? id;
	if (id !== next) for (const group of agent.groups.values()) group.hasMissed = true;
	readEvents.last = id;
}

// Reads events from the last one on.
async function readEvents() {
	stream = new AbortController();
	const headers = readEvents.last ? {'Last-Event-ID': readEvents.last} : {};
	const response = await ask('/v1/events?past=1', headers, stream.signal);
	const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
	let text = '';
	agent.streamFailure = null;
	heard = performance.now();
	for (let part; !(part = await reader.read().catch(() => ({done: true}))).done;) {
		heard = performance.now();
		const lines = (text + part.value).split('\n');
		text = lines.pop();
		for (const line of lines) {
			if (line.startsWith('id: ')) noteId(line.slice(4));
			if (line.startsWith('data: ')) takeEvent(JSON.parse(line.slice(6)));
		}
	}
}

// A proxy may end a stream of a healthy agent, so a poll decides whether the agent responds.
async function keepReading() {
	for (;;) {
		const failure = await readEvents().catch(error => error);
		if (!agent.streamFailure) pollSoon();
		agent.streamFailure = failure ?? new Error('the stream has ended');
		await sleep(500);
	}
}

// --- Polling ---

const poll = {patience: PATIENCE_MS, isWanted: false, wake() {}};

function pollSoon() {
	poll.isWanted = true;
	poll.wake();
}

// Keeps the last list while the agent is down or has left the group.
function askHistory(group) {
	if (lacks('service')) return;
	askJson(`/v1/groups/${encodeURIComponent(group.name)}/history`).then(({incidents}) => { group.incidents = incidents; }, () => {});
}

// Polls the state, which also reveals a frozen agent.
async function askState() {
	const began = performance.now(), {patience} = poll;
	const overdue = setTimeout(() => setFailure(agent.failure ?? noResponse()), patience);
	const state = await askJson('/v1/groups').finally(() => clearTimeout(overdue));
	const took = performance.now() - began;
	poll.patience = PATIENCE_MS + 2 * took;

	// A response that was held up on its way is only the last known state. That of a thawed agent is new.
	const age = Math.min(took, 1000 * (clock.now() - state.mono));
	takeState(state, took);
	setFailure(age < patience ? null : noResponse());
	if (agent.failure) pollSoon();
}

// A hidden tab needs only the state, for its title.
function askDetails() {
	if (document.hidden || !agent.shown) return;
	askHistory(agent.shown);
	if (performance.now() > fleet.restsUntil) askNames();
	askRecent();
	askWeek();
}

async function keepAsking() {
	for (;;) {
		await new Promise(resolve => {
			poll.wake = resolve;
			setTimeout(resolve, poll.isWanted ? 0 : pollPause());
		});
		poll.isWanted = false;
		if (!agent.node) continue; // the stream brings the past events first, and then the first state
		await askState().then(askDetails, setFailure);
		if (performance.now() - heard > 40000) stream.abort(); // heartbeats come every 15 s
	}
}
