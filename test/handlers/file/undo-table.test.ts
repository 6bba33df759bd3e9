import { describe, expect, test } from 'vitest';
import { makeCheckedPlan } from '../../../src/core/changes/checked-plan.ts';
import type { ChangeCommand } from '../../../src/core/commands/command.ts';
import { nodeProgramStep } from '../../../src/core/operations/node-verb.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { StepRecord } from '../../../src/core/plans/request.ts';
import { commandNamed, parse } from '../../support/commands/call-command.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { restoredBefore } from '../../support/commands/fake-files.ts';
import { among, describePlan, has, refused, without } from '../../support/commands/outcomes.ts';
import {
  contextOf,
  expectFileOutcome,
  hoursAgo,
  old,
  onServer,
  PATH,
  pbsName,
  planRestore,
  type Row,
  type Scenario,
} from './scenario.ts';

/** The restore r-7 replaced the file an hour ago. */
interface UndoScenario extends Scenario {
  readonly restoredIn?: Scenario;
  readonly plan?: Partial<Plan>;
  readonly request?: Parameters<typeof restoredBefore>[1];
  readonly step?: Partial<StepRecord>;
}

const UNDO = commandNamed('file undo') as ChangeCommand;
const stepWith = (more?: Partial<StepRecord>): StepRecord => ({
  name: 'step',
  says: '',
  state: 'done',
  note: '',
  sent: 1,
  ...more,
});

async function undo(scenario: UndoScenario) {
  const history = restoredBefore(
    { ...(await planRestore(scenario.restoredIn ?? {})), ...scenario.plan },
    scenario.request,
  );
  const run = await history.run('r-7');
  const records = {
    ...history,
    run: async () => ({ ...run, steps: [stepWith({ ...run.steps[0], ...scenario.step })] }),
  };
  const plan = await makeCheckedPlan(UNDO, parse(UNDO, { id: 'r-7' }), { ...contextOf(scenario), records }, []);
  return describePlan(plan, UNDO, scenario.run);
}

describe('file undo', () => {
  const accepted = { steps: ['undo'] };
  const folder = { restoredIn: { versions: [old({ type: 'directory' })] } };
  const oldProgram = { nodes: { undoChecksFolders: async () => false } };
  const otherCall = { cluster: 'off', node: 'ovh1', verb: 'file.undo', args: { vmid: 103, run: 'r-1' } } as const;
  test.each<Row<UndoScenario>>([
    [
      'brings the kept version back',
      { run: { steps: [stepWith({ result: { back: '/a', aside: '/b' } })] } },
      {
        guards: ['restore:r-7'],
        target: { identity: 'BC:24:11:00:01:03' },
        fact: { Restored: has('13:02'), From: 'old' },
        step: { undo: { call: { cluster: 'off', node: 'ovh1', verb: 'file.undo', args: { vmid: 103, run: 'r-7' } } } },
        preview: { lines: [has(`becomes ${PATH}`), has('.undone-'), has('nothing is done')] },
        result: { lines: [has('/a is the previous'), has('now at /b')] },
      },
    ],
    [
      'has nothing to bring back after a copy',
      { step: { result: { restored: '/copy', undoUntil: hoursAgo(-1) } } },
      { intent: { kept: null }, preview: { lines: [has('.undone-'), has('nothing is done')] }, result: { lines: [] } },
    ],
    [
      'undoes a restore from a backup',
      { restoredIn: { backups: [onServer(24)], typed: { from: pbsName(24) } } },
      accepted,
    ],
    [
      'warns that an old program does not look into a folder',
      { ...folder, ...oldProgram },
      { preview: { lines: among(has('cannot detect')) } },
    ],
    ['does not warn of a new one', folder, { intent: without('unchecked') }],
    ['nor of a file', oldProgram, { intent: without('unchecked') }],
    ['works in the last second', { request: { undoUntil: NOW / 1000 + 1 } }, accepted],
    [
      'then names the files to move by hand',
      { request: { undoUntil: NOW / 1000 } },
      refused('conflict', 'until', '.before-restore'),
    ],
    ['works only once', { nodes: { dryRun: async () => ({ would: [] }) } }, refused('conflict', 'already')],
    ['does not read that from an empty answer', { nodes: { dryRun: async () => null } }, accepted],
    ['needs the guest', { guest: { vmid: 104 } }, refused('not-found', 'of that request')],
    [
      'names the cluster of the restore',
      { guest: { vmid: 104 }, request: { cluster: 'far' } },
      refused('bad-input', 'far', 'cluster:far'),
    ],
    [
      'leaves a later guest with the number alone',
      { guest: { mac: 'other' } },
      refused('conflict', 'another container'),
    ],
    ['cannot follow a guest to another node', { guest: { node: 'ovh2' } }, refused('conflict', 'moved')],
    ['undoes no other command', { plan: { command: 'ct start' } }, refused('bad-input', 'not a file restore')],
    ['undoes no plan without steps', { plan: { steps: [] } }, refused('bad-input', 'not a file restore')],
    [
      'undoes no other call',
      { plan: { steps: [nodeProgramStep(otherCall, { name: 'undo', says: '' })] } },
      refused('bad-input', 'not a file restore'),
    ],
    [
      'waits while the result is unknown',
      { request: { state: 'in-doubt' } },
      refused('conflict', 'unknown', 'run cancel'),
    ],
    [
      'asks the node once somebody has closed that run',
      { request: { state: 'failed' }, step: { state: 'in-doubt' } },
      accepted,
    ],
    [
      'does not while it runs',
      { request: { state: 'running' }, step: { state: 'in-doubt' } },
      refused('conflict', 'nothing to undo'),
    ],
    [
      'has nothing to do after a failure',
      { request: { state: 'failed' }, step: { state: 'failed' } },
      refused('conflict', 'nothing to undo'),
    ],
  ])('%s', (_name, ...row) => expectFileOutcome(undo, ...row));

  test.each([
    ['-r7', '-r7'],
    ['r7é', 'r7?'],
    ['a'.repeat(65), 'a'.repeat(40)],
  ])('takes %s for no run', (run, shown) => {
    expect(() => parse(UNDO, { run })).toThrow(`"${shown}" is not`);
  });
});
