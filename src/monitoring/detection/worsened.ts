import type { DetectedTrouble } from './system.ts';

/** Keeps the alert of `key` open beside the worse one that it became, since its end would be posted as resolved. */
export const keepOpenBesideWorse = (
  key: string,
  { subject, next, nodes, seenAt, over, commonFault }: DetectedTrouble,
): DetectedTrouble => ({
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
  commonFault,
});
