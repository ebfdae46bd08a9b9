// The chosen lock: its holders, fence and queue, read again every second.

/** The chosen lock's key, kind and name, with the latest reply and the latest failure. */
let chosen = null;

function choose(lock) {
  chosen?.requests.abort();
  chosen = lock && {key: keyOf(lock), kind: lock.kind, name: lock.name, masked: lock.masked};
  rememberInAddress(chosen);
  if (chosen) {
    chosen.requests = new AbortController();
    if (!chosen.masked) watch(chosen);
  }
  render();
}

async function watch(choice) {
  const {signal} = choice.requests;
  while (!signal.aborted) {
    try {
      choice.reply = await read({view: 'lock', kind: choice.kind, name: choice.name}, signal);
      choice.readAt = Date.now();
      choice.failure = undefined;
    } catch (failure) {
      choice.failure = failure.message;
    }
    render();
    await pause(1000);
    await visible();
  }
}

const fact = (term, ...value) => [make('dt', '', term), make('dd', '', ...value)];
const part = (...children) => make('div', chosen.failure ? 'part outdated' : 'part', ...children);

function fenceFact(fence, hold) {
  const say = (style, first, second) => fact('Fence', make('span', style, first), make('small', '', second));
  if (fence.state === 'unguarded') return say('', 'Not known', 'This page has no guard to ask.');
  if (fence.state === 'unknown') return say('stop', 'Cannot be read', untrusted(fence.message));
  if (fence.state === 'none') return say('warn', 'None', 'No guard has seen a write under this name.');
  if (/^0+$/.test(fence.holder)) return say('code', fence.token, 'Revoked: tokens up to this one are refused.');
  return hold && BigInt(fence.token) > BigInt(hold.token)
    ? say('code stop', fence.token, 'Above the token, so this holder\'s writes are refused.')
    : say('code', fence.token, 'Writes with a lower token are refused.');
}

function sinceFact(hold) {
  if (hold.heldFor === undefined) return fact('Since', make('span', 'quiet', 'Not recorded by the store'));
  const start = new Date((chosen.readAt ?? Date.now()) - hold.heldFor);
  const time = start.toLocaleString('en-GB', {
    day: 'numeric', month: 'short', hour: '2-digit', minute: '2-digit', timeZoneName: 'short'});
  return fact('Since', time, make('span', 'quiet', `, for ${duration(hold.heldFor)}`));
}

function holdFacts(hold) {
  const {late, bar, unrenewed} = lease(hold);
  const holder = hold.revoked
    ? [make('b', 'warn', 'Revoked'), make('small', '', 'Becomes free when the old lease would have ended.')]
    : [make('b', '', untrusted(who(hold))), hold.pid && make('span', 'quiet', `, pid ${hold.pid}`),
      make('small', '', make('span', 'code', hold.holder))];
  return [
    fact('Held by', holder),
    chosen.kind === 'permits' && fact('Permits', hold.share),
    sinceFact(hold),
    fact('Lease', `${duration(hold.remaining)} left`,
      chosen.reply?.finished ? ', kept after the end of the job'
        : late && make('span', 'warn', `, not renewed for ${duration(unrenewed)}`), bar),
    fact('Token', make('span', 'code', hold.token))].flat();
}

function holdPart(hold, fence) {
  const label = hold.revoked ? 'Finish the revocation…'
    : chosen.kind === 'lock' ? 'Free this lock…' : 'Free these permits…';
  const style = hold.revoked ? '' : 'danger';
  const mayFree = overview?.operator !== undefined && !chosen.masked;
  return part(
    make('dl', '', holdFacts(hold), fence && fenceFact(fence, hold)),
    mayFree && make('button', {type: 'button', class: style, 'data-free': hold.holder}, label));
}

function queuePart(lock) {
  const entry = waiter => make('li', '', untrusted(who(waiter)),
    waiter.waitedFor !== undefined && make('span', 'quiet', duration(waiter.waitedFor)));
  const more = lock.waiting - lock.waiters.length;
  return part(
    make('h3', '', lock.waiting ? `${number(lock.waiting)} waiting, in this order` : 'No waiter in the queue'),
    lock.waiters.length > 0 && make('ol', 'numbered', lock.waiters.map(entry)),
    more > 0 && make('p', 'quiet', `and ${number(more)} more`),
    make('p', '', make('small', '', 'Waiters that poll or wait inside a client are not shown.')));
}

function lockParts({lock, fence}) {
  const shownFence = (chosen.kind === 'lock' || lock?.holds.some(hold => hold.permits === lock.limit)) && fence;
  const holds = lock?.holds ?? [];
  const free = fact('Held by', make('b', 'good', 'No holder'), make('small', '', 'The lock is free.'));
  return [
    lock?.kind === 'permits' && part(make('p', '',
      `${lock.taken} taken by ${counted(lock.holders, 'holder')}`,
      lock.holders > holds.length && `; the oldest ${holds.length} follow`)),
    ...holds.map(hold => holdPart(hold, shownFence)),
    !holds.length && part(make('dl', '', free, shownFence && fenceFact(fence))),
    lock && queuePart(lock)];
}

function showDetail() {
  at('detail').classList.toggle('unused', !chosen);
  if (!chosen) {
    fill(at('detail'), make('p', 'note', 'Choose a lock to see its holder, its fence and its queue.'));
    return;
  }
  const listed = chosen.masked && overview.rows?.find(lock => keyOf(lock) === chosen.key);
  const reply = listed ? {lock: listed} : chosen.reply;
  const absent = chosen.masked ? 'This grant has left the list.'
    : chosen.failure ? 'Not known.' : 'Reading the lock…';
  const limit = chosen.masked ? 'A masked lock cannot be looked up or freed.'
    : overview && overview.operator === undefined && `This page is read-only. ${overview.hint}`;
  fill(at('detail'),
    make('div', 'part title', make('h2', '', named(chosen.name)),
      make('button', {type: 'button', 'data-close': '', 'aria-label': 'Close'}, '×')),
    reply ? lockParts(reply) : make('p', 'note', absent),
    limit && make('p', 'part quiet', make('small', '', limit)));
}
