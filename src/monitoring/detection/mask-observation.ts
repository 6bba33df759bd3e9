import type { Observation } from '../../core/alerts/news.ts';
import { parseJson } from '../../core/basics/json.ts';
import { maskFields, maskLogLines } from '../../core/text/outside-text.ts';
import type { Stepwise } from '../../core/waiting/give-way.ts';
import { isWebhookEndpoint } from './notification-text.ts';

/** These answers are large, come every few seconds, and quote no program. */
const ONLY_STATES = /^\/cluster\/(resources|status|ha\/status)\b/;

/** A single word is a name or an id, which must stay as it is: `secrets:vm-100-disk-0` is a volume. */
const isProse = (text: string, field: string): boolean =>
  /\s|:\/\/|^[\w-]+=[^,]*$/.test(text) || /^(error|why|title|message)$/.test(field);

/** Everything that monitoring hears passes here first, so no detector can remember or post a secret. */
export function* maskObservation(observation: Observation): Stepwise<Observation> {
  const error = yield* maskFields(observation.error, isProse, 'error');
  const data = yield* maskData(observation);
  return error === observation.error && data === observation.data ? observation : { ...observation, error, data };
}

function* maskData({ endpoint, data }: Observation): Stepwise<unknown> {
  if (ONLY_STATES.test(endpoint)) return data;
  if (isWebhookEndpoint(endpoint) && typeof data === 'string') {
    const body = parseJson(data);
    // In a body that was cut off, line breaks and quotes are still escaped.
    if (body === undefined) return yield* maskFields(data.replaceAll('\\n', '\n').replaceAll('\\"', '"'), () => true);
    const masked = yield* maskFields(body, isProse);
    return masked === body ? data : JSON.stringify(masked);
  }
  if (!/\/log(\?|$)/.test(endpoint) || !Array.isArray(data)) return yield* maskFields(data, isProse);
  const rows = data.filter((row) => typeof row?.t === 'string');
  const lines = yield* maskLogLines(rows.map(({ t }) => t));
  return rows.map((row, n) => ({ ...row, t: lines[n] }));
}
