/**
 * All traffic to the server goes through here. Posts carry an id, so one whose answer was lost is safely sent again.
 */

let token = '';

/** Resolves to `{ people, channels, guide, menu, panel }`, and keeps a fresh token for the posts. */
export async function fetchSession() {
  const response = await fetch('/api/session', { cache: 'no-store' });
  if (!response.ok) throw await problemOf(response);
  const session = await response.json();
  token = session.token;
  return session;
}

const MAX_ATTEMPTS = 5;

/** Posts JSON and resolves to the answer's JSON; throws `{ what, why, next }`. */
export async function post(path, body) {
  const text = JSON.stringify(body);
  for (let attempt = 1; ; attempt += 1) {
    let response;
    try {
      response = await fetch(path, {
        method: 'POST',
        headers: { 'content-type': 'application/json', 'x-bascule-token': token },
        body: text,
      });
    } catch {
      if (attempt >= MAX_ATTEMPTS)
        throw {
          what: 'No answer from the bot',
          why: 'it may have been stopped',
          next: 'check that it is still running',
        };
      await new Promise((resolve) => setTimeout(resolve, 200 * 2 ** attempt));
      continue;
    }
    if (response.ok) return response.json();
    const problem = await problemOf(response);
    if (problem.reason !== 'session' || attempt >= MAX_ATTEMPTS) throw problem;
    await fetchSession();
  }
}

/** As {@link post}, under a new delivery id. */
export const deliver = (path, body) => post(path, { id: crypto.randomUUID(), ...body });

async function problemOf(response) {
  try {
    return await response.json();
  } catch {
    return { what: 'Not done', why: `the bot answered ${response.status}`, next: 'try again' };
  }
}

/**
 * Listens as one person until the returned function is called. `handlers` are by event name, and `onState` gets 'open'
 * or 'waiting'. The browser reconnects by itself and says what it saw last; only when it gives up do we open a new
 * stream.
 */
export function listen(person, handlers, onState) {
  let source;
  let timer;
  const open = () => {
    source = new EventSource(`/api/events?person=${encodeURIComponent(person)}`);
    for (const [name, handle] of Object.entries(handlers))
      source.addEventListener(name, (event) => handle(JSON.parse(event.data)));
    source.addEventListener('open', () => onState('open'));
    source.addEventListener('error', () => {
      onState('waiting');
      if (source.readyState !== EventSource.CLOSED) return;
      clearTimeout(timer);
      timer = setTimeout(open, 1_000);
    });
  };
  open();
  return () => {
    clearTimeout(timer);
    source.close();
  };
}
