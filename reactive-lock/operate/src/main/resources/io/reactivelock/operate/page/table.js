// The table of locks, and the search that can fill it.

const MAX_ROWS = 50;
const SEARCH_TIME = 120000;
const MAX_QUERY = 2000;

/** Masked locks all have one name, so their first holder or waiter tells them apart. */
const keyOf = lock => `${lock.kind} ${lock.masked ? (lock.holds[0] ?? lock.waiters[0])?.holder : lock.name}`;

const longestLeases = new Map();

/** A store reports only the rest of a lease. The longest rest seen so far is a lower bound of the lease time. */
function lease(hold) {
  if (longestLeases.size > 5000) longestLeases.clear();
  const id = hold.holder + hold.token;
  const longest = Math.max(hold.remaining, longestLeases.get(id) ?? 1);
  longestLeases.set(id, longest);
  const late = !hold.revoked && hold.remaining < longest * 0.45;
  const bar = make('progress', {class: late ? 'warn' : '', max: longest, value: hold.remaining, 'aria-hidden': true});
  return {late, bar, unrenewed: longest - hold.remaining};
}

function holderCell(lock) {
  const hold = lock.holds[0];
  if (lock.gone) return make('span', 'quiet', lock.gone);
  if (!hold) return make('span', 'quiet', 'No holder');
  if (lock.kind === 'permits') return [counted(lock.holders, 'holder'), make('small', '', lock.taken)];
  if (hold.revoked) return [make('span', 'warn', 'Revoked'), make('small', '', 'until the lease ends')];
  return hold.application === undefined
    ? ['Unnamed client', make('small', '', clientId(hold.holder))]
    : [untrusted(hold.application), make('small', '', untrusted(hold.host), make('span', 'wide', `, pid ${hold.pid}`))];
}

function leaseCell(hold) {
  const {late, bar} = lease(hold);
  return [make('span', late ? 'warn' : '', duration(hold.remaining), late && ', not renewed'), bar];
}

function rowOf(lock) {
  const hold = lock.gone ? undefined : lock.holds[0];
  const waited = lock.waiters[0]?.waitedFor;
  const since = waited !== undefined && make('small', '', make('span', 'wide', 'for '), duration(waited));
  const queue = lock.waiting && !lock.gone
    ? [make('b', 'warn', number(lock.waiting)), since]
    : make('span', 'quiet', '–');
  const attributes = {tabindex: 0, class: lock.gone ? 'outdated' : '', 'aria-current': keyOf(lock) === chosen?.key};
  return make('tr', attributes,
    make('td', {title: lock.name}, named(lock.name)),
    make('td', '', holderCell(lock)),
    make('td', 'c-age number', duration(hold?.heldFor)),
    make('td', 'c-lease', hold && leaseCell(hold)),
    make('td', 'number', queue));
}

let shownRows = [];
let pointing = false;

/** Keeps each row in its place. A new lock takes the place of one that has left, or a place at the end. */
function inPlace(locks) {
  const fresh = new Map(locks.map(lock => [keyOf(lock), lock]));
  const known = new Set(shownRows.map(keyOf));
  const added = locks.filter(lock => !known.has(keyOf(lock)));
  const kept = shownRows.map((old, i) => fresh.get(keyOf(old))
    ?? (!at('rows').rows[i].matches(':hover, :focus') && added.shift() || {...old, gone: 'Left this list'}));
  return [...kept, ...added];
}

function showRows(locks) {
  shownRows = pointing || at('rows').querySelector(':focus-visible') ? inPlace(locks) : locks;
  fill(at('rows'), shownRows.map(rowOf));
  at('scroller').hidden = !shownRows.length;
}

function clearRows() {
  shownRows = [];
  fill(at('rows'));
}

/** One search. It looks the text up as a full name, lists the prefix in short requests, and keeps its rows live. */
class Search {
  found = new Map();
  state = 'running';
  #listing = new AbortController();
  #whole = new AbortController();

  constructor(text, {canList, hasPermits}) {
    this.text = text;
    this.kinds = hasPermits ? ['lock', 'permits'] : ['lock'];
    this.canList = canList;
    this.#run();
  }

  get rows() {
    return [...this.found.values()];
  }

  /** A store finds only prefixes, so parts of names, applications and hosts are found among the given rows. */
  match(rows) {
    const text = this.text.toLowerCase();
    const words = lock => [lock.name, ...[...lock.holds, ...lock.waiters].flatMap(it => [it.application, it.host])];
    rows.filter(lock => !lock.masked && !this.found.has(keyOf(lock)))
      .filter(lock => words(lock).some(word => word?.toLowerCase().includes(text)))
      .forEach(lock => this.#add(lock));
  }

  stop() {
    if (this.state === 'running') this.state = 'stopped';
    this.#listing.abort();
  }

  close() {
    this.stop();
    this.#whole.abort();
  }

  async #run() {
    await this.#refresh();
    const timer = setTimeout(() => this.stop(), SEARCH_TIME);
    this.#list().then(state => this.state = state, failure => {
      this.state = this.#listing.signal.aborted ? 'stopped' : 'failed';
      this.failure = failure.message;
    }).finally(() => {
      clearTimeout(timer);
      render();
    });
    while (!this.#whole.signal.aborted) {
      await pause(BETWEEN_POLLS);
      await visible();
      await this.#refresh();
    }
  }

  async #list() {
    for (const kind of this.canList ? this.kinds : []) {
      let step = {};
      do {
        this.#listing.signal.throwIfAborted();
        const query = {view: 'find', kind, name: this.text, ...(step.cursor !== undefined && {cursor: step.cursor})};
        step = await read(query, this.#listing.signal);
        if (!step.rows.every(lock => this.#add(lock))) return 'full';
        render();
      } while (step.cursor !== undefined);
      if (!step.complete) return this.found.size < MAX_ROWS ? 'stopped' : 'full';
    }
    return 'complete';
  }

  #add(lock) {
    const fits = this.found.has(keyOf(lock)) || this.found.size < MAX_ROWS;
    if (fits) this.found.set(keyOf(lock), lock);
    return fits;
  }

  async #refresh() {
    try {
      for (const kind of this.kinds) {
        const names = new Set([this.text, ...this.rows.filter(lock => lock.kind === kind).map(lock => lock.name)]);
        for (const batch of batches(names)) await this.#inspect(kind, batch);
      }
      this.refreshFailure = undefined;
    } catch (failure) {
      this.refreshFailure = failure.message;
    }
    render();
  }

  async #inspect(kind, names) {
    this.#whole.signal.throwIfAborted();
    const {rows} = await read({view: 'rows', kind, name: names.join('\n')}, this.#whole.signal);
    this.rows.filter(lock => lock.kind === kind && names.includes(lock.name)).forEach(lock => lock.gone = 'Free');
    rows.forEach(lock => this.#add(lock));
  }
}

/** Splits the names, because servers limit the length of an address. */
function batches(names) {
  const all = [[]];
  for (const name of names) {
    const next = [...all.at(-1), name];
    const fits = next.length <= MAX_ROWS && String(new URLSearchParams({name: next.join('\n')})).length <= MAX_QUERY;
    if (fits) all.at(-1).push(name);
    else all.push([name]);
  }
  return all;
}
