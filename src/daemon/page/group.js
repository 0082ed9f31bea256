// SPDX-License-Identifier: MIT
// Keeps a group's state, from its events and the API.

// --- Event texts ---

const GONE = {left: 'has left', lost: 'was lost: its connection closed', deaf: 'cannot receive',
	expired: 'timed out'};
// The shape of a simulated fault.
const formOf = deed => /kill|cut|down/.test(deed) ? 'lost' : /start|thaw|back|up/.test(deed) ? 'come' : 'note';

// An event's lane, shape and text; none for routine events.
const TEXTS = {
	join: e => [e.member, 'come', `${n(e.member)} ${e.reason === 'returned' ? 'is back' : 'has joined'}`],
	leave: e => [e.member, e.reason === 'left' ? 'left' : 'lost', `${n(e.member)} ${GONE[e.reason] ?? 'has gone'}`],
	deaf: e => [e.member, 'deaf', `${n(e.member)} cannot receive from ${n(e.node)}`],
	untag: e => e.reason !== 'end' && [e.node, 'left', `${n(e.node)} gives up its turn: ${e.reason}`],
	detag: e => [e.node, 'clash', `${n(e.node)} and ${n(e.by)} collided: ${n(e.by)} has the turn`],
	recover: e => [e.node, 'clash', `A partition has healed; ${n(e.node)} ` +
		(e.replace ? 'follows the other side' : 'keeps its order')],
	settled: e => [e.node, 'note', `${n(e.node)} has index ${e.index} of ${e.total}`],
	setup: e => [e.node, 'note', `${n(e.by)} set cycle ${e.cycle} s, gap ${e.gap} s`],
	'link-up': e => [e.node, 'come', `${n(e.node)} is connected`],
	'link-down': e => [e.node, 'lost', `${n(e.node)} is not connected: ${quoted(e.reason)}`],
	'transport-up': e => [e.node, 'come', `${e.url} is up`],
	'transport-down': e => [e.node, 'lost', `${e.url} is down`],
	'strict-lost': e => [e.node, 'lost', `${n(e.node)} has no majority`],
	verdict: e => [e.node, {ok: 'note', degraded: 'unready'}[e.state] ?? 'lost', `Verdict ${e.state}: ${n(quoted(e.summary))}`],
	deed: e => [e.node, formOf(e.deed), `${n(e.node)}: ${e.deed}`],
};

// The class that hides an event in a group without a use for its role.
const roleOf = ({event}) => event === 'settled' ? 'of-index' : /^(tag|untag|detag|renew|ping|recover|setup)$/.test(event) ? 'of-turn' : '';

// --- A group ---

const LINES_MAX = 200, GONE_MAX = 100;

// A group's state, from one agent's events and API, or from the events of all simulated nodes.
class Group {
	about = {parameters: {}, uses: {}};
	isJoined = false; // the agent's last state has this group
	knownAt = 0; // time of the last state that was shown without a doubt
	incidents = []; // the stored history, the newest first
	members = new Map();
	turns = new Map(); // current turns, by holder
	roles = new Map(); // current steady roles, by leader
	places = [];
	last = null; // the last turn holder
	free = null; // start of the vacancy; null: unknown
	begun = 0; // time of the first known turn; 0: never
	vacant = 0; // seconds without a leader since then
	lastAt = 0; // time of the last event
	timeline = new Timeline();
	list = make('ol');

	constructor(name, isRun = false) {
		Object.assign(this, {name, isRun});
	}

	get leader() { return [...this.turns.keys()].at(-1) ?? null; }

	member(name) {
		if (!this.members.has(name)) this.members.set(name, {name});
		return this.members.get(name);
	}

	say(event, text, form) {
		const button = make('button', {class: form === 'lost' || form === 'clash' ? 'alarm' : ''},
			make('span', {class: 'soft'}, clock.show(event.mono)), make('span', {}, text));
		button.said = event;
		this.list.prepend(make('li', {class: roleOf(event)}, button));
		if (this.list.childNodes.length > LINES_MAX && !this.isRun) this.list.lastChild.remove();
	}

	// --- Turns ---

	lead(name, from, until, event) {
		this.expire(from);
		const turn = this.turns.get(name);
		if (turn) { // a renewal
			this.timeline.running.add(Object.assign(turn, {since: from, to: until}));
			return;
		}
		if (!this.isRun) for (const other of [...this.turns.keys()]) this.end(other, from);
		if (!this.turns.size && this.free !== null && from > this.free) {
			this.vacant += from - this.free;
			if (this.isRun && from - this.free > this.about.parameters.gap / 2) {
				this.timeline.add('gap', null, this.free, from, event);
			}
		}
		this.begun ||= from;
		this.turns.set(name, this.timeline.add('turn', name, from, until, event));
		if (this.lost && this.lost.name !== name) {
			this.say(event ?? {event: 'ping', mono: from}, `${n(name)} has the turn, ${span(from - this.lost.at)} after ` +
				`${n(this.lost.name)} had gone`);
		}
		this.lost = null;
		this.last = name;
	}

	end(name, at) {
		const turn = this.turns.get(name);
		if (turn) {
			turn.to = Math.min(turn.to, at);
			this.free = Math.max(this.free ?? 0, turn.to);
			this.turns.delete(name);
		}
	}

	expire(at) {
		for (const [name, turn] of this.turns) if (turn.to <= at) this.end(name, turn.to);
	}

	// How long another node leads after its beacon: rule D1.
	expected() {
		const {cycle = 10, gap = 1.5} = this.about.parameters;
		return cycle - 1.05 * gap - cycle / 1000;
	}

	get steady() { return [...this.roles.values()].at(-1) ?? null; }

	stay(name, at, event) {
		if (this.roles.has(name)) return;
		if (!this.isRun) this.unsteady(this.steady?.name, at);
		const old = this.role;
		this.roles.set(name, this.role = this.timeline.add('steady', name, at, Infinity, event));
		if (old?.isLost && !this.isRun && at > old.to) this.timeline.add('gap', null, old.to, at, event);
		if (event) this.say(event, `${n(name)} is the steady leader`);
	}

	// A role that ends without a loss is handed over.
	unsteady(name, at, isLost = false) {
		if (isLost && this.role?.name === name) this.role.isLost = true;
		if (this.roles.has(name)) this.roles.get(name).to = at;
		this.roles.delete(name);
	}

	leave(name, at, reason) {
		if (this.turns.has(name) || (this.last === name && !this.turns.size)) this.lost = {name, at};
		this.end(name, at);
		this.unsteady(name, at, reason !== 'left');
		Object.assign(this.member(name), {gone: reason, at});
	}

	// Marks the state as unknown until see().
	blind(at) {
		for (const name of [...this.turns.keys()]) this.end(name, at);
		this.unsteady(this.steady?.name, at);
		this.last = this.free = this.lost = null;
		this.dark ??= this.timeline.add('blind', null, at, Infinity);
	}

	see(at) {
		if (!this.dark) return;
		this.begun += at - this.dark.from; // unobserved time does not count
		this.dark.to = at;
		this.dark = null;
	}

	// --- Events ---

	take(e) {
		const news = TEXTS[e.event]?.(e);
		if (this.hasMissed) {
			this.blind(this.lastAt);
			this.see(e.mono);
		}
		this.hasMissed = false;
		this.lastAt = e.mono;
		this.carry(e);
		if (news) {
			const [lane, form, text] = news;
			this.timeline.add('mark', lane, e.mono, e.mono, e, form);
			this.say(e, text, form);
		}
	}

	carry(e) {
		switch (e.event) {
		case 'tag':
		case 'renew':
			return this.lead(e.node, e.mono, e.until, e);
		case 'ping': return this.lead(e.leader, e.mono, e.mono + this.expected(), e);
		case 'untag':
		case 'detag':
			return this.end(e.node, e.mono);
		case 'steady': return this.stay(e.node, e.mono, e);
		case 'steady-ping': return this.stay(e.leader, e.mono, e);
		case 'unsteady': return this.unsteady(e.node, e.mono, !/handover|stop|disabled/.test(e.reason));
		case 'verdict': return Object.assign(this.about, {verdict: {...this.about.verdict, ...e}});
		case 'join': return Object.assign(this.member(e.member), {gone: null});
		case 'leave': return this.leave(e.member, e.mono, e.reason);
		case 'settled': return Object.assign(this, {places: e.members ?? []});
		case 'settling': return Object.assign(this, {places: []});
		case 'setup': return Object.assign(this.about, {parameters: e});
		case 'link-down': return this.isRun ? this.end(e.node, e.mono) : this.blind(e.mono);
		case 'link-up': return this.see(e.mono);
		case 'deaf': return Object.assign(this.member(e.member), {gone: 'deaf', at: e.mono});
		case 'deed': return (e.deed === 'killed' || e.deed === 'frozen') && this.leave(e.node, e.mono, e.deed);
		}
	}

	// Adopts the API's state, unless events are newer.
	reconcile(about) {
		if (about.mono < this.about.verdict?.mono) about.verdict = this.about.verdict;
		this.about = about;
		if (about.mono < this.lastAt) return;
		this.places = about.places ?? [];
		const there = new Set([about.node]);
		for (const member of [...about.strict?.members ?? [], ...about.members]) {
			there.add(member.name);
			Object.assign(this.member(member.name), {gone: member.here === false ? 'lost' : null}, member);
		}
		Object.assign(this.member(about.node), {gone: null, ready: about.value !== null});
		let gone = this.members.size - there.size;
		for (const [name, member] of this.members) {
			if (there.has(name)) this.timeline.lane(name);
			else if (!member.gone || gone-- > GONE_MAX) this.members.delete(name);
		}
		this.timeline.clean(this.members);
		if (about.leader && !this.turns.has(about.leader)) {
			this.lead(about.leader, about.mono, about.until ?? about.mono + this.expected(), null);
		}
		if (about.steady) this.stay(about.steady, about.mono, null);
		else this.unsteady(this.steady?.name, about.mono);
	}
}
