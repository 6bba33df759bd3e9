import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { GRANT_RECORDS } from '../../../../src/core/store/kept-records.ts';
import { defaults } from '../../../support/commands/call-command.ts';
import { fakeNodes, helloWithoutVms } from '../../../support/commands/fake-nodes.ts';
import { around } from '../../../support/commands/scenario.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { ed25519 } from '../../../support/platforms/github-keys.ts';
import { endOfRun } from '../../guest/end-of-run.ts';
import { CRASHES, crash, createOnOvh1, expectDecision, having, house, type Row, refused } from './scenario.ts';
import { openWithScript } from './script-world.ts';
import { ALICE, BASE, calling, plain, program, refusing, simple } from './ssh-cases.ts';

const script = (content: string) => house({ scripts: { base: { text: content, sha256: 'ab' } } });

// biome-ignore format: this is a table
test.each<Row>([
  ['Docker is allowed before the start', { docker: 'yes' }, { steps: 'create, features, start', 'step features': calling({ vmid: 100, nesting: true, keyctl: true }, { goesWith: 'create' }) }],
  ['it needs no start', { docker: 'yes', start: 'no' }, { steps: 'create, features' }],
  ['it needs an unprivileged container', { docker: 'yes' }, refused('conflict', 'privileged', 'would give access to the node'), plain],
  ['it needs the node account', { docker: 'yes' }, refused('unavailable', /^docker: needs the node account/, 'leave it out'), around({ nodes: fakeNodes([]) })],
  ['so does a script', { docker: 'yes', ...BASE }, refused('unavailable', /^setup:, docker: need the node account/, 'leave them out'), around({ nodes: fakeNodes([]) })],
  ['a script is measured in bytes', BASE, { setup: { name: 'base', sha256: 'ab', bytes: 5, minutes: 20 }, 'step setup': calling({ script: '#!/é', run: '{run}' }) }, script('#!/é')],
  ['it is found in any case', BASE, { setup: having({ name: 'Base' }) }, house({ scripts: { Base: defaults.scripts['base']! } })],
  ['it may have 65000 characters', BASE, { steps: 'create, start, setup' }, script('#!/'.padEnd(65_000))],
  ['but no more', BASE, refused('bad-input', '65000'), script('#!/'.padEnd(65_001))],
  ['it must name its interpreter', BASE, refused('bad-input', '#!/'), script('echo')],
  ['an unknown one gets the choices', { setup: 'web' }, refused('not-found', 'script web', 'setup:base')],
  ['without any, an admin is needed', BASE, refused('not-found', 'house.scripts'), house({ scripts: {} })],
  ['scripts and people need a start', { ...BASE, ...ALICE, start: 'no' }, refused('bad-input', /^person: and setup:/)],
  ['the node need not know the container yet', BASE, { vmid: 100 }, refusing('not-found')],
  ['the jump account must exist', ALICE, refused('not-found', 'ovh1: '), refusing('not-found')],
  ['any other refusal counts', BASE, refused('forbidden', 'its own advice'), refusing('forbidden')],
  ['a bug is no refusal', BASE, CRASHES, program({ dryRun: crash })],
  ['the node must open privileged containers', BASE, refused('conflict', 'privileged'), plain, program({ hello: async (name) => ({ ...(await helloWithoutVms(name)), privileged: [] }) })],
])('Docker and scripts: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, simple, ...given),
);

async function createWithEverything(world: World) {
  await world.oscar.says('ct create hostname:fresh node:ovh1 person:@alice docker:yes setup:base');
  await world.oscar.seesRequest('create CT 100 fresh', 'alice (as alice-hub) will have SSH access for ');
  await world.alice.clicks('Approve');
  return endOfRun(world);
}

const keyFile = (world: World) => join(world.simulator.files(100), 'home/alice-hub/.ssh/authorized_keys');
const wayIn = (world: World) => [...world.simulator.nodeProgram('ovh1').jumpKeys.values()].join('\n');

describe('ct create person: docker: setup:', () => {
  test('ends with the account, its keys, the jump host, Docker and the output of the setup script', async () => {
    const world = await openWithScript();
    expect((await createWithEverything(world)).state).toBe('done');
    await world.oscar.reads(
      'CT 100 fresh runs on ovh1',
      'alice-hub can log in until',
      'ssh -J bascule-jump@gate.example.org',
    );
    await world.oscar.clicks('Show output', 'Running base in CT 100');
    await world.oscar.reads('Output of', 'base is ready');
    const guest = world.guest(100)!;
    expect(guest).toMatchObject({ running: true, config: { features: 'keyctl=1,nesting=1' } });
    const keys = readFileSync(keyFile(world), 'utf8');
    expect(keys).toMatch(/^expiry-time="\d{14}Z" ssh-ed25519 /);
    expect(keys).toContain(ed25519('alice'));
    expect(wayIn(world)).toContain('permitopen="10.1.0.100:22"');
    const [entry] = await world.store.keptRecords(GRANT_RECORDS);
    const mac = /hwaddr=([^,]+)/.exec(String(guest.config['net0']))?.[1];
    expect(entry).toMatchObject({ key: 'off/100/alice-hub', value: { identity: mac, person: 'alice', sudo: false } });
  });

  test('can be read to its last line before anybody approves, without its secrets', async () => {
    const body = Array.from({ length: 150 }, (_, n) => `echo step ${n} of a long script`).join('\n');
    const world = await openWithScript(`#!/bin/sh\nAPI_TOKEN=not-a-real-secret\n${body}\n# the end\n`);
    await world.oscar.says('ct create hostname:fresh node:ovh1 setup:base');
    const card = await world.alice.reads('create CT 100 fresh', 'SHA-256', 'To read it first: /pve approval show');
    const { id } = await world.request();
    expect(card).toContain(`approval show ${id}`);
    let read = '';
    for (let part = 1, on = true; on; part += 1) {
      await world.alice.says(`approval show ${id} part:${part}`);
      const told = await world.alice.reads(`create CT 100 fresh on ovh1 (${part} of `);
      read += told;
      on = told.includes(`approval show id:${id} part:${part + 1}`);
    }
    for (let n = 0; n < 150; n += 1) expect(read).toContain(`| echo step ${n} of a long script`);
    expect(read).toContain('| # the end');
    expect(read).toContain('API_TOKEN=***secret-1***');
    const audit = JSON.stringify(await world.store.auditFrom(0, 1000));
    expect(audit).toContain('(left out)');
    expect(audit).not.toContain('echo step 7 of a long script');
    expect(read).not.toMatch(/not-a-real-secret|more lines?/);
  });

  test('a setup script that fails removes the container again, and its output can still be read', async () => {
    const world = await openWithScript('#!/bin/sh\necho no mirror >&2\nexit 3\n');
    expect(await createWithEverything(world)).toMatchObject({ state: 'failed', left: [] });
    await world.oscar.reads('FAILED, undone: create CT 100 fresh on ovh1', 'exit code 3');
    await world.oscar.reads('Running base in CT 100', 'no mirror');
    await world.oscar.clicks('Show output');
    await world.oscar.reads('Output of', 'Exit code 3.', 'no mirror');
    expect(world.guest(100)).toBeUndefined();
    expect(wayIn(world)).not.toContain('10.1.0.100');
    expect(await world.store.keptRecords(GRANT_RECORDS)).toEqual([]);
    expect([...world.simulator.world.state.jobs.keys()].filter((id) => id.startsWith('100-'))).toEqual([]);
  });

  test('a script that failed for want of a network says so', async () => {
    const stderr = 'E: Failed to fetch http://deb.debian.org\n';
    const world = await openWithScript('#!/bin/sh\napt-get update\n');
    const unready = 'it had no default route';
    world.simulator.nodeProgram('ovh1').script = () => ({ exit: 100, stdout: '', stderr, unready });
    expect((await createWithEverything(world)).state).toBe('failed');
    await world.oscar.reads('exit code 100; begun although after a minute it had no default route', 'Failed to fetch');
  });

  test('a setup script that the node does not allow is refused before anything is created', async () => {
    const world = await openWithScript();
    world.simulator.nodeProgram('ovh1').config!.scripts = [];
    await world.oscar.says('ct create hostname:fresh node:ovh1 setup:base');
    await world.oscar.reads('fresh was not created', 'does not allow the script');
    expect(world.writes()).toEqual([]);
  });
});
