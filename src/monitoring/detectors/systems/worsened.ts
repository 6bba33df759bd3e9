import type { Trouble } from './system.ts';

/** Keeps the alert of `key` open beside the worse one that it became, since its end would be posted as resolved. */
export const worsened = (key: string, { subject, next, nodes, seenAt, over }: Trouble): Trouble => ({
  key,
  severity: 'notice',
  title: `${subject}: the earlier alert is still open`,
  means: [],
  next,
  nodes,
  seenAt,
  after: 'shown',
  subject,
  over,
});
