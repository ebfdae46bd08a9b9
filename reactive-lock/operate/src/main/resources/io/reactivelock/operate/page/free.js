// The dialog that frees a lock. It acts only on the holder and the token that it showed when it opened.

/** The grant to revoke. Its state is asking, sending, running, done or failed. */
let freeing = null;

function askToFree(holder) {
  const {lock, fence, finished} = chosen.reply;
  const hold = lock.holds.find(each => each.holder === holder);
  // A fence would also reject the other holders of permits.
  const shared = lock.kind === 'permits' && hold.permits < lock.limit;
  freeing = {lock, hold, fence: shared ? {state: 'unguarded'} : fence, shared, finished, state: 'asking', steps: []};
  at('reason').value = '';
  at('resources').value = lock.name;
  at('free-choices').querySelector('[value=lease]').checked = true;
  showFreeing();
  at('free').showModal();
}

const release = () => at('free-choices').querySelector(':checked').value;
const resources = () => at('resources').value.split('\n').filter(Boolean);

function plan({lock, hold, fence, shared, finished}) {
  const holder = () => make('b', '', hold.revoked ? 'the revoked holder' : untrusted(who(hold)));
  const next = lock.waiters[0];
  const handOver = next
    ? ['passes to the first waiter, at present ', make('b', '', untrusted(who(next))), '.']
    : ['becomes free.'];
  const subject = lock.kind === 'lock' ? 'lock' : 'grant';
  const takeOver = [`The ${subject} is taken from `, holder(), ', which notices at its next renewal.'];
  const wait = `Nothing is handed on until the lease would have ended, within ${duration(hold.remaining)}.`;
  const handOn = [`The ${subject} `, ...handOver];
  if (finished) {
    return {warning: 'The holder has finished, and only keeps the lock. Its job can run again.', steps: [handOn]};
  }
  const overlap = 'The lock is freed at once, so other work of this holder can overlap with the next holder.';
  const ownName = resources().length === 1 && resources()[0] === lock.name;
  if (fence.state === 'found' && ownName) {
    const raise = ['The fence is raised. It refuses every further guarded write of ', holder(), ' under this name.'];
    return release() === 'lease'
      ? {steps: [raise, takeOver, [wait], handOn]}
      : {warning: `A fence stops only guarded writes. ${overlap}`, steps: [raise, takeOver, handOn]};
  }
  if (fence.state === 'unknown' || !ownName) {
    const doubt = fence.state === 'unknown' ? 'The fence cannot be read. If the guard still fails, nothing is freed.'
      : 'Name only resources that no other lock protects.';
    const raise = ['The fence of each resource is raised, if it has one.'];
    return release() === 'lease'
      ? {warning: doubt, steps: [raise, takeOver, [wait], handOn]}
      : {warning: `${doubt} ${overlap}`, steps: [raise, takeOver, handOn]};
  }
  const cause = shared ? 'Permits have no fence'
    : fence.state === 'none' ? 'This name has no fence' : 'This page has no guard';
  const unfenced = `${cause}, so the holder can go on writing until it notices.`;
  return release() === 'now'
    ? {warning: `${unfenced} ${overlap}`, steps: [takeOver, handOn]}
    : {warning: unfenced, steps: [takeOver, [wait], handOn]};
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
    const fences = attempt.fence.state !== 'unguarded' && {resources: resources().join('\n')};
    const {status, body} = await post({...grant, ...fences, reason, release: release()});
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
  at('free-choices').hidden = at('free-why').hidden || Boolean(freeing.finished);
  at('free-resources').hidden = freeing.fence.state === 'unguarded';
  at('reason').disabled = at('free-choices').disabled = !open;
  const complete = at('reason').value.trim() && resources().length > 0;
  at('free-confirm').disabled = !open || !complete || (state === 'asking' && !grant);
}
