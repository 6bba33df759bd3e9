import type { PagerFormat, PagerMessage, PagerTarget } from './format.ts';

/** People's own programs read this JSON, so its fields stay as they were released. */
export const webhookFormat: PagerFormat = {
  buildRequests: ({ url, fields }, page) => [{ url, json: webhookJson(fields, page) }],
};

/** Only a new alert has a `priority`: that something is resolved must wake nobody. */
export function webhookJson({ priority, ...fields }: PagerTarget['fields'], page: PagerMessage): object {
  const { id, state, title, lines, code, severity, cluster, at } = page;
  const message = [...lines, ...code].join('\n');
  const json = { id, state, title, message, severity, cluster, at: new Date(at).toISOString(), ...fields };
  return { ...json, priority: state === 'alerting' ? priority : undefined };
}

/** A priority that comes from a variable is text, which ntfy and Gotify refuse. */
export function numericPriority(priority: string | number | undefined): string | number | undefined {
  return /^\d+$/.test(String(priority)) ? Number(priority) : priority;
}
