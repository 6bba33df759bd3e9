import { test } from 'vitest';
import { byTask, CT, expectProbeAnswer, FAILED, gone, OK, type Row, RUNS, task } from '../probe-answers.ts';
import { marked } from './guest-states.ts';

const cloned = { kind: 'guest-cloned', ...CT, vmid: 110, original: 103, settings: {} } as const;

test.each<Row>([
  ['is done by the task of its original and our mark', cloned, byTask('done'), task('vzclone', OK), marked(110)],
  ['waits for that task', cloned, byTask('running'), task('vzclone', RUNS)],
  ['is absent after a failure', cloned, byTask('absent'), task('vzclone', FAILED), gone(110)],
])('the probe guest-cloned %s', (_name, ...row) => expectProbeAnswer(...row));
