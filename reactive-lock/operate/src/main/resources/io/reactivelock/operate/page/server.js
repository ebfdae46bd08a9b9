// Requests. All go to the page's own address, so the page works at any path and behind any proxy.

const settings = JSON.parse(at('settings').textContent);
const REPLY_TIME = 30000;
const BETWEEN_POLLS = 1000;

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

const headers = {Accept: 'application/json', ...(key && {'X-Lock-Page-Key': key})};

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
  const {status, body} = await exchange(address, {headers}, cancel);
  if (status !== 200) throw new Error(body.error ?? `The server answered with status ${status}.`);
  return body;
}

function post(fields) {
  const csrf = settings.csrfHeader && {[settings.csrfHeader]: settings.csrfToken};
  const all = {...headers, 'Content-Type': 'application/json', ...csrf};
  return exchange('?revoke=1', {method: 'POST', headers: all, body: JSON.stringify(fields)});
}

/** Polls the overview while the tab is visible. */
async function follow(onUpdate, onFailure) {
  for (;;) {
    await visible();
    const update = await read({view: 'overview'}).catch(onFailure);
    if (update) onUpdate(update);
    await pause(update?.canList && !update.rows && !update.problems.length ? 300 : BETWEEN_POLLS);
  }
}
