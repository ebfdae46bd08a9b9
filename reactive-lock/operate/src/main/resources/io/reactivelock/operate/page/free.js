// The dialog that frees a lock. It acts only on the holder and the token that it showed when it opened.

/** The grant to revoke. Its state is asking, sending, running, done or failed. */
let freeing = null;

function askToFree(holder) {
  const {lock, fence} = chosen.reply;
  const hold = lock.holds.find(each => each.holder === holder);
  freeing = {lock, hold, fence, state: 'asking', steps: []};
  at('reason').value = '';
  showFreeing();
  at('free').showModal();
}

function plan({lock, hold, fence}) {
  const holder = () => make('b', '', hold.revoked ? 'the revoked holder' : untrusted(who(hold)));
  const next = lock.waiters[0];
  const handOver = next
    ? ['passes to the first waiter, at present ', make('b', '', untrusted(who(next))), '.']
    : ['becomes free.'];
  const subject = lock.kind === 'lock' ? 'lock' : 'grant';
  const takeOver = [`The ${subject} is taken from `, holder(), ', which notices at its next renewal.'];
  const wait = `Nothing is handed on until the lease would have ended, within ${duration(hold.remaining)}.`;
  if (fence.state === 'found') {
    const raise = ['The fence is raised. It refuses every further guarded write of ', holder(), ' under this name.'];
    return {steps: [raise, takeOver, ['The lock ', ...handOver]]};
  }
  if (fence.state === 'unknown') {
    return {warning: 'The fence cannot be read. If the guard still fails, nothing is freed.',
      steps: [['The fence is raised, if this name has one.'], takeOver,
        ['Without a fence, nothing is handed on until the lease would have ended.'], ['The lock ', ...handOver]]};
  }
  const cause = lock.kind === 'permits' ? 'Permits have no fence'
    : fence.state === 'none' ? 'This name has no fence' : 'This page has no guard';
  return {warning: `${cause}, so the holder can go on writing until it notices.`,
    steps: [takeOver, [wait], [`The ${subject} `, ...handOver]]};
}

/** Returns the grant as the store has it at present, also after its take-over. */
const currentGrant = () => chosen?.reply?.lock?.holds.find(hold =>
  hold.token === freeing.hold.token && (hold.revoked || hold.holder === freeing.hold.holder));

async function confirmFreeing() {
  const attempt = freeing;
  const {lock, hold} = attempt;
  Object.assign(attempt, {state: 'sending', steps: []});
  showFreeing();
  try {
    const reason = at('reason').value.trim();
    const grant = {kind: lock.kind, name: lock.name, holder: hold.holder, token: hold.token};
    const {status, body} = await post({...grant, reason});
    attempt.steps = body.steps ?? [];
    attempt.state = {200: 'done', 202: 'running'}[status] ?? 'failed';
    attempt.failure = `The revocation ${body.steps ? 'stopped' : 'failed'}: ${body.error ?? `status ${status}`}.`;
  } catch (failure) {
    attempt.state = 'failed';
    attempt.failure = `The outcome is unknown. ${failure.message}`;
  }
  showFreeing();
  if (freeing === attempt) at('free-close').focus();
}

function outcome(grant) {
  const say = (style, ...text) => make('p', `callout ${style}`, ...text);
  const did = kind => freeing.steps.some(step => step.kind === kind);
  switch (freeing.state) {
    case 'asking':
      return !grant && make('p', 'warn', 'This grant has ended meanwhile. Nothing was done.');
    case 'sending':
      return say('', 'Working. The fence waits for a write that is under way.');
    case 'failed':
      return say('stop', untrusted(freeing.failure), ' Repeating it is safe.');
    case 'done':
      if (did('released')) {
        return say('good', 'Done. The old holder can acquire again, so stop its process if it is stuck.');
      }
      return did('fenced') || did('unfenced')
        ? say('good', 'Done. The grant ended during the revocation. No later holder was touched.')
        : say('', 'The grant had ended already. No later holder was touched.');
    default:
      if (!grant) return say('good', 'Done. The old grant has ended.');
      return say('',
        grant.revoked ? `The lease ends within ${duration(grant.remaining)}.` : 'The server is still at work.',
        ' The revocation goes on if you close this page.');
  }
}

/** Replaces the holders in a step's message by their clients' names, where the page knows them. */
function inWords(message) {
  const known = [freeing.lock, chosen?.reply?.lock].flatMap(lock => lock ? [...lock.holds, ...lock.waiters] : []);
  return message.replace(/\b[0-9a-f]{32}\b/g, holder => {
    const entry = known.find(each => each.application !== undefined && clientId(each.holder) === clientId(holder));
    return entry ? who(entry) : holder;
  });
}

function showFreeing() {
  if (!freeing) return;
  const {lock, hold, state, steps} = freeing;
  const grant = currentGrant();
  const open = state === 'asking' || state === 'failed';
  const planned = plan(freeing);
  const list = items => make('ol', 'numbered', items.map(item => make('li', '', make('span', '', item))));
  const happened = step => untrusted(inWords(step.message), step.kind === 'unfenced' ? 'warn' : '');
  fill(at('free-title'), lock.kind === 'lock' ? 'Free ' : 'Free permits of ', named(lock.name));
  fill(at('free-plan'), steps.length
    ? [make('h3', '', 'This has happened'), list(steps.map(happened))]
    : [planned.warning && make('p', 'callout warn', planned.warning),
      make('h3', '', 'This will happen, in order'), list(planned.steps),
      make('p', '', make('small', '', `Only the grant with token ${hold.token} is affected.`))]);
  fill(at('free-operator'), 'for the log, signed ', untrusted(overview.operator ?? ''));
  fill(at('free-result'), outcome(grant));
  fill(at('free-close'), state === 'asking' ? 'Cancel' : 'Close');
  fill(at('free-confirm'), state === 'failed' ? 'Repeat' : lock.kind === 'lock' ? 'Free the lock' : 'Free the permits');
  at('free-why').hidden = at('free-confirm').hidden = !open && state !== 'sending';
  at('reason').disabled = !open;
  at('free-confirm').disabled = !open || !at('reason').value.trim() || (state === 'asking' && !grant);
}
