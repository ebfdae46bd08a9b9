// Requests. All go to the page's own address, so the page works at any path and behind any proxy.

const settings = JSON.parse(at('settings').textContent);
const SILENCE = 5000;
const REPLY_TIME = 30000;
const BETWEEN_POLLS = 2000;
const LONGEST_BETWEEN_STREAM_TRIALS = 30000;

const fragment = new URLSearchParams(location.hash.slice(1));
const key = fragment.get('key') ?? history.state?.key;

/** Puts the chosen lock into the address. The key stays out of it, so that a shared link or screenshot lacks it. */
function rememberInAddress(lock) {
  const link = lock && !lock.masked ? '#' + new URLSearchParams({[lock.kind]: lock.name}) : '';
  history.replaceState({key}, '', location.href.split('#')[0] + link);
}

const pause = millis => new Promise(resolve => setTimeout(resolve, millis));

async function visible() {
  while (document.hidden) {
    await new Promise(resolve => document.addEventListener('visibilitychange', resolve, {once: true}));
  }
}

const headers = accept => ({Accept: accept, ...(key && {'X-Lock-Page-Key': key})});

/** Returns the status and the JSON of a reply. Throws if the reply is missing, or is not the page's. */
async function exchange(address, options, cancel) {
  const request = new AbortController();
  const abort = () => request.abort();
  const timer = setTimeout(abort, REPLY_TIME);
  cancel?.addEventListener('abort', abort);
  try {
    const reply = await fetch(address, {...options, cache: 'no-store', signal: request.signal}).catch(() => {
      throw new Error('The server does not answer.');
    });
    const body = await reply.json().catch(() => {
      throw new Error(`The server answered with status ${reply.status} and no data. Reload to sign in again.`);
    });
    return {status: reply.status, body};
  } finally {
    clearTimeout(timer);
    cancel?.removeEventListener('abort', abort);
  }
}

async function read(query, cancel) {
  const address = '?' + new URLSearchParams(query);
  const {status, body} = await exchange(address, {headers: headers('application/json')}, cancel);
  if (status !== 200) throw new Error(body.error ?? `The server answered with status ${status}.`);
  return body;
}

function post(fields) {
  const csrf = settings.csrfHeader && {[settings.csrfHeader]: settings.csrfToken};
  const all = {...headers('application/json'), 'Content-Type': 'application/json', ...csrf};
  return exchange('?revoke=1', {method: 'POST', headers: all, body: JSON.stringify(fields)});
}

/** Reads events until the stream ends, falls silent or the tab is hidden. EventSource could not send the key. */
async function stream(onUpdate) {
  const request = new AbortController();
  let watchdog = setTimeout(() => request.abort(), SILENCE);
  try {
    const options = {headers: headers('text/event-stream'), cache: 'no-store', signal: request.signal};
    const reply = await fetch('?updates=1', options);
    if (!reply.headers.get('Content-Type')?.startsWith('text/event-stream')) return;
    const reader = reply.body.pipeThrough(new TextDecoderStream()).getReader();
    let unfinished = '';
    for (let chunk = await reader.read(); !chunk.done && !document.hidden; chunk = await reader.read()) {
      clearTimeout(watchdog);
      watchdog = setTimeout(() => request.abort(), SILENCE);
      const lines = (unfinished + chunk.value).split('\n');
      unfinished = lines.pop();
      const latest = lines.findLast(line => line.startsWith('data:'));
      if (latest) onUpdate(JSON.parse(latest.slice('data:'.length)));
    }
  } finally {
    clearTimeout(watchdog);
    request.abort();
  }
}

/** Follows the overview while the tab is visible: by stream, or by polling where a host or proxy has none. */
async function follow(onUpdate, onFailure) {
  let nextTrial = 0;
  let failedTrials = 0;
  for (;;) {
    await visible();
    if (performance.now() >= nextTrial) {
      let delivered = false;
      await stream(update => {
        delivered = true;
        onUpdate(update, 'Live');
      }).catch(failure => console.debug('The stream ended; polling takes over.', failure));
      // A busy server can be late with one stream's first event, so the first trials follow soon.
      failedTrials = delivered ? 0 : failedTrials + 1;
      const wait = Math.min(1000 * 2 ** failedTrials, LONGEST_BETWEEN_STREAM_TRIALS);
      nextTrial = delivered ? 0 : performance.now() + wait;
      if (delivered) {
        await pause(250);
        continue;
      }
    }
    const update = await read({view: 'overview'}).catch(onFailure);
    if (update) onUpdate(update, 'Polling');
    await pause(update?.canList && !update.rows && !update.problems.length ? 300 : BETWEEN_POLLS);
  }
}
