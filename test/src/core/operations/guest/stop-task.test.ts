import { test } from 'vitest';
import { NOW } from '../../../../support/commands/fake-cluster-reader.ts';
import { expectProbeAnswer, is, KILLED, type Row, RUNS, task } from '../probe-answers.ts';

const upid = `UPID:ovh1:00000001:00000001:${(NOW / 1000 - 30).toString(16).toUpperCase()}:vzdump:103:bascule@pve!bot:`;
const ended = { kind: 'task-ended', node: 'ovh1', guest: 103, upid } as const;

test.each<Row>([
  ['is absent while the task runs', ended, is('absent'), task('vzdump', RUNS)],
  ['is so once it has ended, in any way', ended, is('already', KILLED), task('vzdump', KILLED)],
])('the probe task-ended %s', (_name, ...row) => expectProbeAnswer(...row));
