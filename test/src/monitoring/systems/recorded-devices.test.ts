import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { NodeAnswer } from '../../../../src/core/systems/systems.ts';
import { systemReports } from '../../../../src/monitoring/systems/index.ts';
import { NODE_ANSWER_STATUS } from '../../../../src/monitoring/systems/readings.ts';
import { asRead } from '../../../support/commands/fake-systems.ts';
import { DetectorDriver } from '../detector-driver.ts';
import { T0, Timeline } from '../timeline.ts';

/** What node program 1.2.0 answered on Debian 12 with real bonds, thin pools, iSCSI with multipath, and NFS. */

function recorded(device: string, wanted: string): Record<string, NodeAnswer> {
  const lines = readFileSync(
    new URL(`../../../fixtures/recordings/systems/devices/${device}.jsonl`, import.meta.url),
    'utf8',
  )
    .trim()
    .split('\n');
  return lines.map((line) => JSON.parse(line)).find(({ name }) => name === wanted).answers;
}

/** Each state lasts six minutes. Gives its name, what `system list` then says, and what was posted. */
function story(device: string, states: string): string {
  const watch = new DetectorDriver();
  let at = T0;
  watch.sees('/cluster/status', new Timeline().status('ovh1'), at);
  const told = states.split(' ').flatMap((state) => {
    const before = watch.news.length;
    for (const seconds of [60, 300]) {
      at += seconds;
      for (const [question, said] of Object.entries(recorded(device, state))) {
        const more = { status: NODE_ANSWER_STATUS[said.state], ...('why' in said && { error: said.why }) };
        watch.sees(`ssh:ovh2/${question}`, 'facts' in said ? said.facts : undefined, at, more);
      }
      watch.waits(at);
    }
    const news = watch.news.slice(before).filter(({ facts }) => facts?.['system']);
    const report = systemReports(watch.memory.parts)
      .map(asRead)
      .find(({ system }) => system !== 'nodes' && system !== 'backups');
    return [
      `# ${state}: ${report?.state}`,
      ...news.map(({ phase, unseen, severity, text }) => {
        const end = unseen ? 'No longer seen' : 'Resolved';
        return `${phase === 'ends' ? end : severity}: ${text}`;
      }),
    ];
  });
  return told.join('\n');
}

test('real bonds get true cards', async () => {
  const stories = [
    'backup-healthy backup-active-leg-down backup-healthy backup-card-gone backup-healthy',
    'lacp-healthy lacp-leg-down lacp-both-down lacp-switch-without-lacp lacp-one-port-not-in-group lacp-healthy',
    'lacp-two-switches-before lacp-two-switches-active-lost lacp-two-unstacked-switches',
  ];
  await expect(stories.map((one) => story('bonds', one)).join('\n\n')).toMatchFileSnapshot(
    '../../../fixtures/recordings/systems/devices/bonds.cards.txt',
  );
});

test('a thin pool that is not active, or has failed, is no all-clear', async () => {
  const stories = [
    'data-87-percent data-full extended metadata-io-error failed-then-deactivated inactive extended',
    'data-87-percent inactive extended',
  ];
  await expect(stories.map((one) => story('thin', one)).join('\n\n')).toMatchFileSnapshot(
    '../../../fixtures/recordings/systems/devices/thin.cards.txt',
  );
});

test('a real SAN is resolved only when its paths are seen again', async () => {
  const stories = [
    'healthy one-path-lost all-paths-lost all-paths-lost-again back lun-unmapped-sessions-up back',
    'healthy one-session-logged-out multipathd-stopped nothing-left healthy',
  ];
  await expect(stories.map((one) => story('san', one)).join('\n\n')).toMatchFileSnapshot(
    '../../../fixtures/recordings/systems/devices/san.cards.txt',
  );
});

test('a real share hangs, fails, is unmounted and works again', async () => {
  const told = story('nfs', 'healthy hangs hangs-again back export-removed unmounted healthy');
  await expect(told).toMatchFileSnapshot('../../../fixtures/recordings/systems/devices/nfs.cards.txt');
});
