import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { withVmSources } from '../../../../adapters/simulator/cluster/cloud-images.ts';
import { demoWorld } from '../../../../adapters/simulator/cluster/demo-world.ts';
import { readConfig } from '../../../../src/config/read.ts';
import { openLaterInit } from './later-init.ts';
import { openSshConversation } from './ssh-conversation.ts';

const ANSWERS = { 'ssh-jump': 'none', 'people-jump': 'none', 'ssh-host-keys': 'skip' };

/** Its VMs are 200, 201 and 205. Template 9000 has a cloud-init drive, and 9001 has none. */
async function openSiteWithVms() {
  const world = withVmSources(demoWorld());
  const vm = (vmid: number, template = false) =>
    ({ vmid, kind: 'qemu', node: 'ovh1', name: `vm${vmid}`, running: false, template }) as const;
  const others = world.guests!.filter(({ kind, template }) => kind !== 'qemu' || template);
  const site = await openSshConversation({
    world: { ...world, guests: [...others, vm(200), vm(201), vm(205), vm(9001, true)] },
  });
  const { terminal } = site;
  return {
    ...site,
    allowedVms: () =>
      /perl - \S+ \S+-node.json (\d[\d -]*) <</
        .exec(readFileSync(terminal.at('bascule-node.sh'), 'utf8'))?.[1]
        ?.split(' ') ?? [],
    vmSettings: () => readConfig(terminal.file).clusters['off']!.house.vm,
  };
}

test('init says what each optional feature allows, and all turns on each with the VMs and templates of the site', async () => {
  const { simulator, terminal, stepWith, allowedVms, vmSettings } = await openSiteWithVms();
  const grant = () => {
    for (const id of ['bascule@pve', 'bascule@pve!operate']) {
      simulator.grant(id, '/vms', 'BasculeRollback');
      simulator.grant(id, '/nodes', 'PVESysAdmin');
    }
    return 'done';
  };
  const shown = await terminal.runs(stepWith({}), { ...ANSWERS, optional: 'all', 'optional-rights': ['done', grant] });
  expect(shown).toMatch(/log of every node.*rollback, which discards.*never expire.*\(200-201, 205\).*root in them/s);
  expect(shown.match(/(?<=role add )\w+ --privs [\w.,]+/g)).toEqual([
    'BasculeLog --privs Sys.Audit,Sys.Syslog',
    'BasculeRollback --privs VM.Audit,VM.GuestAgent.Audit,VM.Snapshot.Rollback',
  ]);
  expect(shown).toContain('The token still lacks it');
  expect(allowedVms()).toEqual(['200-201', '205']);
  expect(vmSettings()).toMatchObject({ keysWithoutEnd: true });
  expect(vmSettings()?.templates).toEqual({ 'docker-template': 9000 });
  expect(terminal.config()).not.toContain('longest');
});

test('access without an end is allowed by its own word, also beside all', async () => {
  const { terminal, stepWith, allowedVms } = await openSiteWithVms();
  await terminal.runs(stepWith({}), { ...ANSWERS, optional: 'All and permanent', 'optional-rights': 'skip' });
  expect(allowedVms()).toEqual(['200-201', '205']);
  expect(terminal.config()).toContain('longest: never');
});

test('init turns on only what is named, and asks again after a word that it does not know', async () => {
  const { terminal, stepWith, allowedVms, vmSettings } = await openSiteWithVms();
  const optional = ['all but 205', '205-200', '200;reboot', 'Node log, VM 201 and 300-399'];
  const shown = await terminal.runs(stepWith({}), { ...ANSWERS, optional, 'optional-rights': 'skip' });
  expect(shown.match(/(?<=There is no )\S+/g)).toEqual(['all', '205-200', 'reboot']);
  expect(shown.match(/(?<=role add )\w+/g)).toEqual(['BasculeLog']);
  expect([allowedVms(), vmSettings()]).toEqual([['201', '300-399'], undefined]);
  expect(terminal.config()).not.toContain('longest');
});

test('nothing is turned on by none, by a script, for a bot that only watches, or when a node is added later', async () => {
  const { terminal, stepWith, hostKeys, allowedVms, vmSettings } = await openSiteWithVms();
  const expectNothing = async (...run: Parameters<typeof terminal.runs>) => {
    expect(await terminal.runs(...run)).not.toContain('pveum');
    expect([allowedVms(), vmSettings()]).toEqual([[], undefined]);
  };
  const setReadonly = (isReadonly: boolean) => {
    const draft = terminal.draft();
    draft.set(['clusters', 'off', 'readonly'], isReadonly);
    draft.save();
  };
  // A question without an answer fails the test.
  await expectNothing(stepWith({}, false), ANSWERS);
  await expectNothing(stepWith({ 'ssh-host-keys': 'skip' }), ANSWERS);
  setReadonly(true);
  await expectNothing(stepWith({}), ANSWERS);
  setReadonly(false);
  await expectNothing(stepWith({}), { ...ANSWERS, optional: 'n', 'ssh-host-keys': hostKeys() });
  await expectNothing(stepWith({}), ANSWERS);
});

test('without a template, init says what vm create needs instead of offering it', async () => {
  const { terminal, stepWith } = await openSshConversation();
  const shown = await terminal.runs(stepWith({}), { ...ANSWERS, optional: ['create', 'none'] });
  expect(shown).toMatch(/vm create stays off.*There is no create here/s);
});

test('--ssh-longest changes the limit of a site that is set up, and refuses one that cannot work', async () => {
  const { init, config } = await openLaterInit();
  expect(await init('--ssh-longest soon')).toMatch(/such as 180d, or never.*exit 1$/s);
  expect(await init('--ssh-longest 1h')).toMatch(/shorter than the usual access.*exit 1$/s);
  expect(await init('--ssh-longest Never')).toMatch(/exit 0$/);
  expect(config().clusters['off']!.house.ssh.longest).toBe(Number.POSITIVE_INFINITY);
});
