// The overview, and the wiring of the page. A part that is unknown never looks like a part that is empty.

const PARTS = {
  list: 'The locks cannot be listed.',
  permits: 'The permits cannot be listed.',
  rows: 'The shown locks cannot be read.',
  events: 'The recent events cannot be read.'};

let overview = null;
let connectionFailure = null;
let search = null;

const failing = (...parts) => overview.problems.some(problem => parts.includes(problem.part));

function showFigures() {
  const figure = (label, value, note, style = '') =>
    make('div', 'figure', make('span', 'quiet', label), make('b', style, value), make('small', '', note));
  const {held, waiting, awaited, longest, endedAgo} = overview.figures;
  const complete = endedAgo !== undefined;
  const count = n => complete ? number(n) : n ? `${number(n)}+` : '–';
  const pending = !overview.canList ? 'the store cannot list' : failing('list') ? 'the count failed' : 'still counting';
  const events = overview.hasNotes ? overview.events?.filter(event => event.ago < 3600000) : undefined;
  const revoked = events?.filter(event => event.revoked).length;
  const refused = events?.filter(event => !event.revoked).length;
  fill(at('figures'),
    figure('Held', count(held), complete ? `counted ${duration(endedAgo)} ago` : pending),
    figure('Waiting', count(waiting), complete ? `for ${counted(awaited, 'lock')}` : pending, waiting ? 'warn' : ''),
    figure('Longest held', duration(longest),
      !complete ? pending : longest !== undefined ? 'the oldest grant' : held ? 'not recorded' : 'no lock is held'),
    figure('Refused, last hour', events ? number(refused) : '–',
      events ? `as reported; ${counted(revoked, 'revocation')}` : overview.hasNotes ? 'not known' : 'not recorded',
      refused ? 'stop' : ''));
  document.title = waiting ? `(${number(waiting)} waiting) Locks` : 'Locks';
}

function passProgress() {
  const {figures, pass, rows} = overview;
  if (!overview.canList) return '';
  if (failing('list', 'rows')) return rows?.length ? `Last read ${duration(rows[0].age)} ago` : '';
  const running = figures.endedAgo === undefined ? figures : pass;
  if (running === figures || running?.startedAgo > 3000) {
    const again = running === figures ? 'First count' : 'Counting again';
    return `${again}: ${number(running.held)} so far, in ${duration(running.startedAgo)}. The rows are live`;
  }
  return 'Locks with waiters first, then the longest held';
}

function noRowsReason() {
  if (!overview.canList) return 'This store cannot list its locks. Look one up by its full name.';
  if (failing('list', 'rows', 'permits')) return 'The locks are not known, because the store failed.';
  if (!overview.rows || overview.figures.endedAgo === undefined) return 'Reading the store…';
  return overview.figures.held + overview.figures.waiting
    ? 'The locks of the last count are free again.'
    : 'No lock was held or awaited at the last count.';
}

function searchProgress() {
  const found = `${number(search.found.size)} found`;
  return {
    running: `${found}, searching…`,
    complete: found,
    full: `${found}, and more exist. Type a longer prefix`,
    stopped: `${found} before the search stopped`,
    failed: `${found} before the search failed`}[search.state];
}

function noMatchReason() {
  if (search.state === 'running') return 'Searching…';
  if (search.state === 'failed' || search.refreshFailure) return 'The search failed, so the locks are not known.';
  if (search.state === 'stopped') return 'The search stopped before its end. Press Enter to look up the full name.';
  return search.canList
    ? 'No name starts with this text, and no row of the overview contains it.'
    : 'No held or awaited lock has this full name. This store cannot search by prefix.';
}

function showTable() {
  showRows(search ? search.rows : overview.rows ?? []);
  const title = search && [search.canList ? 'Locks that match ' : 'The lock ', named(search.text)];
  fill(at('title'), title ?? 'Look at these first');
  fill(at('progress'), search ? searchProgress() : passProgress());
  fill(at('empty'), search ? noMatchReason() : noRowsReason());
  at('empty').hidden = shownRows.length > 0;
  at('stop').hidden = search?.state !== 'running';
}

function showEvents() {
  const entry = event => make('li', '',
    make('b', event.revoked ? 'warn' : 'stop', event.revoked ? 'Revoked' : 'Write refused'),
    make('div', '', named(event.name), make('small', '',
      event.actor !== undefined && [event.revoked && 'by ', untrusted(event.actor), ', '], `token ${event.token}`,
      event.detail !== undefined && ': ', event.detail !== undefined && untrusted(event.detail))),
    make('span', 'quiet', `${duration(event.ago)} ago`));
  const reason = !overview.hasNotes ? 'This store keeps no events. See the logs of the applications.'
    : failing('events') ? 'The events are not known, because the store failed.'
    : overview.events ? 'No refusal or revocation was reported.' : 'Reading the store…';
  fill(at('events'), overview.events?.length ? make('ol', '', overview.events.map(entry)) : make('p', 'note', reason));
}

function showGroups() {
  const groups = overview.groups ?? [];
  at('grouping').hidden = !groups.some(group => group.name !== undefined);
  fill(at('groups'), groups.map(group => make('tr', '',
    make('td', '', group.name === undefined ? make('span', 'quiet', 'Others') : named(group.name)),
    make('td', 'number', number(group.held)),
    make('td', 'number', group.waiting ? number(group.waiting) : '–'),
    make('td', 'number', duration(group.longest)))));
}

function showProblems() {
  const problems = connectionFailure ? [['The page is not live.', connectionFailure]] : [
    ...(overview?.problems ?? []).map(problem => [PARTS[problem.part], problem.message]),
    ['The search failed.', search?.state === 'failed' ? search.failure : search?.refreshFailure],
    ['The chosen lock cannot be read.', chosen?.failure]].filter(([, message]) => message);
  fill(at('problems'), problems.map(([what, why]) => make('p', '', make('b', '', what), ' ', untrusted(why))));
  const storeFails = overview?.problems.length > 0;
  fill(at('live'), connectionFailure ? 'Offline' : storeFails ? 'Store fails' : overview ? 'Live' : 'Connecting');
  at('live').className = connectionFailure || storeFails ? 'stop' : overview ? 'good' : '';
  at('page').classList.toggle('stale', Boolean(connectionFailure || (overview && failing('list', 'rows'))));
}

function render() {
  showProblems();
  showDetail();
  if (!overview) return;
  search?.match(overview.rows ?? []);
  showFigures();
  showTable();
  showEvents();
  showGroups();
  showFreeing();
  fill(at('rights'), overview.operator === undefined ? 'Read-only' : untrusted(overview.operator));
  at('rights').hidden = false;
  at('find').disabled = overview.masked;
  at('find').placeholder = overview.masked ? 'Names are masked'
    : overview.canList ? 'Find by name or application' : 'Look up by full name';
}

function startSearch() {
  const text = at('find').value;
  if (!overview || text === (search?.text ?? '')) return;
  search?.close();
  search = text ? new Search(text, overview) : null;
  clearRows();
  render();
}

function chooseRow(row) {
  choose(shownRows[row.sectionRowIndex]);
}

function wireTable() {
  at('scroller').onpointerenter = () => pointing = true;
  at('scroller').onpointerleave = () => pointing = false;
  at('rows').onclick = event => chooseRow(event.target.closest('tr'));
  at('rows').onkeydown = event => {
    const row = event.target;
    const action = {
      ArrowDown: () => row.nextElementSibling?.focus(),
      ArrowUp: () => (row.previousElementSibling ?? at('find')).focus(),
      Enter: () => {
        chooseRow(row);
        at('detail').focus();
      }}[event.key];
    if (action) event.preventDefault();
    action?.();
  };
}

function wireSearch() {
  let typing;
  at('find').oninput = () => {
    clearTimeout(typing);
    typing = setTimeout(startSearch, 250);
  };
  at('find').onkeydown = event => {
    if (event.key === 'ArrowDown') {
      event.preventDefault();
      at('rows').firstElementChild?.focus();
    }
    if (event.key === 'Enter' && at('find').value) choose({kind: 'lock', name: at('find').value});
  };
  at('stop').onclick = () => {
    search.stop();
    render();
  };
}

function closeDetail() {
  at('rows').querySelector('[aria-current=true]')?.focus();
  choose(null);
}

function wireDetail() {
  at('detail').onclick = ({target}) => {
    if (target.dataset.free) askToFree(target.dataset.free);
    if ('close' in target.dataset) closeDetail();
  };
  at('reason').oninput = at('free-choices').oninput = showFreeing;
  at('free-confirm').onclick = confirmFreeing;
  at('free-close').onclick = () => at('free').close();
  at('free').onclose = () => freeing = at('free').open ? freeing : null;
}

function onKey(event) {
  if (at('free').open) return;
  if (event.key === '/' && event.target !== at('find')) {
    event.preventDefault();
    at('find').select();
  } else if (event.key === 'Escape' && chosen && event.target !== at('find')) {
    closeDetail();
  } else if (event.key === 'Escape') {
    at('find').value = '';
    startSearch();
  }
}

function start() {
  wireTable();
  wireSearch();
  wireDetail();
  onkeydown = onKey;
  onhashchange = () => location.reload();
  fill(at('store'), settings.store);
  at('page').hidden = false;
  const kind = ['lock', 'permits'].find(each => fragment.get(each));
  choose(kind ? {kind, name: fragment.get(kind)} : null);
  follow(update => {
    const first = !overview;
    [overview, connectionFailure] = [update, null];
    if (first) startSearch();
    render();
  }, failure => {
    connectionFailure = failure.message;
    render();
  });
}

// Another site could lay its own buttons over a framed page, and a proxy can drop the header that forbids frames.
if (top === self) start();
