import { test } from 'vitest';
import { expectPlan, type Row, typed } from '../../../support/commands/command-cases.ts';
import { backupJob } from '../../../support/commands/fake-cluster-reader.ts';
import { type Given, world } from '../../../support/commands/scenario.ts';

/** 110 is on ovh1, and 200 on ovh3. */

const mayChangeJobs: Given = ({ world }) => world.permissions['/']!.push('Sys.Modify');
const on = (node: string, more = {}) => backupJob(node, [103, 117], { node, ...more });
const jobs = (...backupJobs: ReturnType<typeof backupJob>[]) => world({ backupJobs });
const both = typed({ vmid: '110,200' });

// biome-ignore format: this is a table
test.each<Row>([
  ['takes the job of the guest’s node', { intent: { job: 'ovh1' } }, jobs(on('ovh3'), on('ovh1'))],
  ['prefers a smaller job for all nodes', { intent: { job: 'any' } }, jobs(on('ovh1'), backupJob('any', [103]))],
  ['never takes that of another node', { refused: 'not-found', why: /any guest of ovh1/, next: /^create one/ }, jobs(on('ovh3'))],
  ['nor one that is disabled', { refused: 'not-found' }, jobs(on('ovh1', { enabled: false }))],
  ['gives guests of two nodes a job each', { intent: { jobOf: { 110: 'ovh1', 200: 'ovh3' } } }, jobs(on('ovh1'), on('ovh3')), both],
  ['leaves out one whose node has none', { intent: { job: 'ovh3', guests: ['200 win'] } }, jobs(on('ovh3')), both],
  ['passes over one that is in its job', { intent: { job: 'ovh1' } }, jobs(on('ovh1'), on('ovh3', { vmids: [200] })), both],
])('backup cover %s', (_name, expected, ...given) =>
  expectPlan('backup cover', expected, typed({ vmid: '110' }), mayChangeJobs, ...given),
);
