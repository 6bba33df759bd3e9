/**
 * Makes an element. Children are elements or text; text becomes a text node, so no string is ever markup.
 * `on…` attributes are listeners, `true` sets an empty attribute, `false`, `null` and `undefined` set none.
 */
export function h(tag, attributes = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else element.setAttribute(name, value === true ? '' : String(value));
  }
  element.append(...children.flat().filter((child) => child !== undefined && child !== null && child !== false));
  return element;
}

export const byId = (id) => document.getElementById(id);

/** Announces a text to people who use a screen reader. */
export function announce(text) {
  byId('spoken').textContent = text;
}

let toastTimer;

/** Shows what did not work, why, and what to do. It stays for ten seconds, or until the next problem. */
export function showProblem(problem) {
  const toast = byId('toast');
  const { what = 'Not done', why = String(problem.message ?? problem), next } = problem;
  toast.replaceChildren(h('strong', {}, what), h('span', {}, why), h('span', {}, next ? `Next: ${next}` : ''));
  toast.hidden = false;
  clearTimeout(toastTimer);
  toastTimer = setTimeout(() => {
    toast.hidden = true;
  }, 10_000);
}
