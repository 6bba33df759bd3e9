import { test } from 'vitest';
import { sharedNumberCheck } from '../../../handlers/checks/shared-number.ts';
import { answering, plan, world } from '../../support/commands/scenario.ts';
import { expectFindings, NOTHING, note, type Row, risk } from './findings.ts';
import { create } from './sample-changes.ts';

const onSpare = plan({
  steps: [{ probe: { kind: 'guest-restored', lostIn: { cluster: 'prod', nodes: [] } } } as never],
});
const ofOtherCluster = world({ vmidsOfOtherClusters: [150] });

// biome-ignore format: this is a table
test.each<Row>([
  ['warns of a number that another cluster uses', create(), [risk('shared-number', 150, 'shares storage backups')], ofOtherCluster],
  ['says nothing of a lost guest that a spare restores', create(), NOTHING, ofOtherCluster, onSpare],
  ['says nothing of another number', create({ vmid: 151 }), NOTHING, ofOtherCluster],
  ['says that another cluster does not answer', create(), [note('Not checked')], answering({ sharedVmids: async () => ({ storageByVmid: new Map(), hasGap: true }) })],
])('the check shared-number %s', (_name, ...row) => expectFindings(sharedNumberCheck, ...row));

const onlyCluster = answering({ sharedVmids: undefined as never });

test('the check shared-number says nothing where there is no other cluster', () =>
  expectFindings(sharedNumberCheck, create(), NOTHING, onlyCluster));
