import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type Simulator, startSimulator } from '../../../adapters/simulator/index.ts';
import { nodeProgramSha256, nodeVerbs } from '../../../adapters/ssh/agent/program.ts';
import { checkNodeSetup } from '../../../adapters/ssh/doctor.ts';
import { openSsh } from '../../../adapters/ssh/index.ts';
import { nodeReader } from '../../../adapters/ssh/reader.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { plainFailure } from '../../../src/core/failure.ts';
import { releasedAgent } from '../../../src/core/old-programs/releases.ts';
import { installReleased } from './install.ts';
import { hasHistory, RELEASED_VERSIONS } from './programs.ts';

/** Today's bot asks each released program. Nodes keep theirs until somebody installs the new one. */

const NODE = 'ovh2';
let simulator: Simulator;
beforeAll(async () => {
  simulator = await startSimulator({ pve: '9.2', speed: 0, ssh: { programSha256: nodeProgramSha256() } });
});
afterAll(() => simulator.close());

const failureOf = (reading: Promise<unknown>) =>
  reading.then(
    () => undefined,
    (error) => plainFailure(error.failure),
  );

describe.runIf(hasHistory).for(RELEASED_VERSIONS)('the program %s', (version) => {
  function connect() {
    installReleased(version, simulator.nodeProgram(NODE));
    const { host, port, hostKey } = simulator.ssh(NODE);
    const ssh = openSsh({
      nodes: { [NODE]: { host, port, hostKeys: [hostKey] } },
      user: simulator.sshUser,
      key: simulator.sshKey,
      sha256: nodeProgramSha256(),
      clock: systemClock,
      log: { info: () => {}, warn: () => {}, error: () => {} },
    });
    onTestFinished(() => ssh.close());
    return { ssh, nodes: nodeReader(ssh, 'off', systemClock) };
  }

  test('is known by its hash, with its verbs, and doctor accepts it and says that there is an update', async () => {
    const { ssh } = connect();
    const { sha256, known } = await ssh.hello(NODE);
    expect(releasedAgent(sha256)).toEqual({ version, sha256, verbs: known });
    expect(nodeVerbs()).toEqual(expect.arrayContaining([...known]));
    const findings = await checkNodeSetup(NODE, ssh, { account: 'bascule', jump: 'bascule-jump', sudo: true });
    expect(findings.filter(({ state }) => state === 'wrong')).toEqual([]);
    expect(findings.map(({ says, remedy }) => `${says} ${remedy}`).join('\n')).toMatch(
      new RegExp(`^version ${version} works, but not for .*guest.unlock.* bascule node update`, 'm'),
    );
  });

  test('gives no reason codes, and its sentences are read as those of today', async () => {
    const { ssh, nodes } = connect();
    const reasonOf = async (verb: string, args: object, mode: 'run' | 'stop' = 'run') =>
      (await failureOf(ssh.ask(NODE, { verb, mode, id: 'r', args } as never)))?.reason;
    expect(await reasonOf('guest.unlock', {})).toBe('unknown-verb');
    expect(await reasonOf('ct.script', {}, 'stop')).toBe('unknown-mode');
    expect(await reasonOf('file.stat', { vmid: 103, path: '/nowhere', from: 'live' })).toBe('no-such-path');
    expect(await reasonOf('file.stat', { vmid: 102, path: '/nowhere', from: 'live' })).toBeUndefined();

    const home = join(simulator.files(103), 'root');
    mkdirSync(join(home, '.ssh'), { recursive: true });
    writeFileSync(join(home, '.ssh/authorized_keys'), '', { mode: 0o600 });
    chmodSync(home, 0o777);
    expect((await nodes.accounts(NODE, 103, 'alice')).users[0]).toMatchObject({ name: 'root', reason: 'strict-modes' });

    const config = simulator.nodeProgram(NODE).config!;
    const { verbs } = config;
    onTestFinished(() => void Object.assign(config, { verbs }));
    config.verbs = ['hello'];
    expect(await reasonOf('ct.users', { vmid: 103 })).toBe('verb-not-allowed');
  });

  test('is asked only for what it can do', async () => {
    const { nodes } = connect();
    const isNewest = version === '1.8.0';
    const listing = await failureOf(nodes.folderContents(NODE, 103, { path: '/etc' }, 'live'));
    expect(listing?.kind).toBe(isNewest ? undefined : 'bad-input');
    const [volume] = (await nodes.zfsSnapshots(NODE, 103)).volumes;
    expect(await nodes.knowsStorages(NODE)).toBe(volume?.storage !== undefined);
    expect(await nodes.nextBoot(NODE, false)).toBeNull();
    expect((await failureOf(nodes.updates(NODE)))?.why).toEqual(
      isNewest ? undefined : expect.stringContaining('older than 1.7.0'),
    );
    if (version === '1.0.0') return;
    expect(await nodes.systemFacts(NODE, { configs: {}, corosync: {} })).toMatchObject({
      configs: { state: 'refused', why: expect.stringContaining('too old') },
      corosync: { state: expect.stringMatching(/^(ok|absent)$/) },
    });
  });
});
