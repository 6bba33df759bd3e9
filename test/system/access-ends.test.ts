import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { demoWorld } from '../../adapters/simulator/cluster/demo-world.ts';
import { accessEnded } from '../../handlers/schedules/access-ended.ts';
import type { World } from '../support/fakes/bot-world.ts';
import { openTestWorld } from '../support/fakes/test-world.ts';
import { useRealTime } from '../support/setup/time.ts';
import { openContainerLogins } from './node/container-logins.ts';
import { openRealNode, type RealNode, ran, reasonToSkip, STAGE_TIMEOUT, VMID } from './node/real-node.ts';

/** The end of access in a real container, as its own sshd, PAM, sudo and cron see it. */

useRealTime();

describe.skipIf(reasonToSkip())('in a real container', () => {
  let realNode: RealNode;
  let logins: ReturnType<typeof openContainerLogins>;
  beforeAll(async () => {
    realNode = await openRealNode();
    logins = openContainerLogins(realNode);
  }, STAGE_TIMEOUT);
  afterAll(() => realNode?.close());

  async function ask(verb: string, args: object): Promise<void> {
    expect((await realNode.ask(verb, { vmid: VMID, ...args })).error).toBeUndefined();
  }
  const marker = 'bascule:run-1';

  /** The real node program answers for the accounts of the container, and the simulator for all else. */
  async function openBot(): Promise<World> {
    const spec = demoWorld();
    spec.guests?.push({ vmid: VMID, name: 'site', node: 'ovh1' });
    const world = await openTestWorld({ ssh: true, automations: [accessEnded], simulator: { speed: 0, world: spec } });
    appendFileSync(`/etc/pve/lxc/${VMID}.conf`, `net0: ${world.guest(VMID)!.config['net0']}\n`);
    const program = world.simulator.nodeProgram('ovh1');
    const simulated = program.answer.bind(program);
    program.answer = (input) => {
      const { verb, args } = JSON.parse(input.toString());
      return verb.startsWith('ct.') && args.vmid === VMID
        ? ran('/usr/local/sbin/bascule-node', [], input)
        : simulated(input);
    };
    return world;
  }

  test('her own key opens nothing after the end, her work goes on without sudo, and an extension lets her in again', async () => {
    const world = await openBot();
    const [desk, laptop] = [logins.newKey('desk'), logins.newKey('laptop')];
    const logIn = (key: string, command: string) => logins.ssh(key, 'alice-hub@ct', command);
    const tunnel = (key: string) => logins.ssh(key, '-W', '127.0.0.1:22', 'alice-hub@ct');
    world.github.change('alice-hub', desk);
    await world.oscar.says(`ssh grant @alice ${VMID} sudo:yes for:1h jump:no`);
    await world.nina.clicks('Approve', `CT ${VMID}`);
    await world.becomes('done', 'ssh grant');

    const session = logins.openSession('desk', 'alice-hub');
    expect(await session('/opt/sudo -n id -u')).toBe('0');
    await session(`echo '${laptop}' >> .ssh/authorized_keys; nohup sleep 4242 > /dev/null 2>&1 & echo started`);
    const crontab = '/var/spool/cron/crontabs/alice-hub';
    realNode.inside(
      'sh',
      '-c',
      `umask 077; echo '@reboot id -un > /tmp/dump' > ${crontab}; chown alice-hub ${crontab}`,
    );
    expect(await tunnel('laptop')).toContain('SSH-2.0');
    world.clock.passes(30 * 60_000);
    await world.oscar.says(`ssh extend @alice ${VMID} for:8h`);
    await world.becomes('waiting', 'ssh extend');

    world.clock.passes(31 * 60_000);
    await world.runs('access-ended');
    await world.becomes('done', 'ssh revoke');
    expect(await logIn('laptop', 'true')).toContain('Permission denied');
    expect(await tunnel('laptop')).toContain('Permission denied');
    expect(await session('/opt/sudo -n id -u')).toContain('a password is required');
    expect(realNode.inside('pgrep', '-a', '-u', 'alice-hub')).toContain('sleep 4242');
    realNode.inside('/usr/sbin/cron');
    await expect.poll(() => realNode.inside('sh', '-c', 'cat /tmp/dump || :')).toBe('alice-hub\n');

    await world.nina.clicks('Approve', 'extend sudo');
    await world.becomes('done', 'ssh extend');
    expect(await logIn('desk', 'echo $SHELL; /opt/sudo -n id -u')).toBe('/bin/bash\n0\n');
    expect(await logIn('laptop', 'true')).toContain('Permission denied');
  });

  test('after a new MAC address, a key that was deleted on GitHub is refused, and the grant is extended and revoked', async () => {
    const world = await openBot();
    const [kept, lost] = [logins.newKey('kept'), logins.newKey('lost')];
    const logIn = (key: string) => logins.ssh(key, 'eli@ct', '/opt/sudo -n id -u');
    async function approved(command: string, rest: string): Promise<void> {
      await world.oscar.says(`${command} @vera ${rest}`);
      const { id } = await world.becomes('waiting', command);
      await world.nina.clicks('Approve', id);
      await world.becomes('done', command);
    }
    world.github.change('vera-hub', kept, lost);
    await approved('person add', 'github:vera-hub name:eli');
    await approved('ssh grant', `${VMID} sudo:yes for:1h jump:no`);
    expect(await logIn('lost')).toBe('0\n');

    const net0 = 'name=eth0,bridge=vmbr0,hwaddr=BC:24:11:09:E4:72,ip=dhcp,type=veth';
    world.guest(VMID)!.config['net0'] = net0;
    const file = `/etc/pve/lxc/${VMID}.conf`;
    writeFileSync(file, `${readFileSync(file, 'utf8').replaceAll(/^net0:.*\n/gm, '')}net0: ${net0}\n`);
    onTestFinished(() => writeFileSync(file, readFileSync(file, 'utf8').replace(`net0: ${net0}\n`, '')));
    world.github.change('vera-hub', kept);
    await approved('ssh sync', 'only:removals');
    expect(await logIn('lost')).toContain('Permission denied');
    await approved('ssh extend', `${VMID} for:8h`);
    expect(await logIn('kept')).toBe('0\n');
    await approved('ssh revoke', `${VMID} account:remove`);
    expect(await logIn('kept')).toContain('Permission denied');
  });

  /** Vera is no operator. She gets an account with a key of her own beside the granted one. */
  async function grantedWithOwnKey(world: World, user: string): Promise<void> {
    const [desk, laptop] = [logins.newKey(`${user}-desk`), logins.newKey(`${user}-laptop`)];
    world.github.change('vera-hub', desk);
    await world.oscar.says(`person add @vera github:vera-hub name:${user}`);
    await world.nina.clicks('Approve', 'vera-hub');
    await world.becomes('done', 'person add');
    await world.oscar.says(`ssh grant @vera ${VMID} for:1h jump:no`);
    await world.nina.clicks('Approve', `CT ${VMID}`);
    await world.becomes('done', 'ssh grant');
    await logins.ssh(`${user}-desk`, `${user}@ct`, `echo '${laptop} laptop' >> .ssh/authorized_keys`);
  }

  test('a removal ends the session that an added key has opened, needs a second person for it, and keeps the home', async () => {
    const world = await openBot();
    await grantedWithOwnKey(world, 'vera');
    const session = logins.openSession('vera-laptop', 'vera');
    expect(await session('nohup sleep 4343 > /dev/null 2>&1 & id -un')).toBe('vera');
    const uid = realNode.inside('id', '-u', 'vera').trim();

    await world.oscar.says(`ssh revoke @vera ${VMID}`);
    await world.nina.clicks('Approve', 'removed with the account: laptop');
    await world.becomes('done', 'ssh revoke');
    expect(realNode.inside('sh', '-c', `ps -o stat= -u ${uid} | grep -v Z || :`)).toBe('');
    expect(await logins.ssh('vera-laptop', 'vera@ct', 'true')).toContain('Permission denied');
    expect(realNode.inside('cat', '/home/vera/.ssh/authorized_keys')).toContain('laptop');
  });

  test('under a ChrootDirectory sshd ignores the locked shell, so the end of the grant sets the keys aside', async () => {
    const world = await openBot();
    await grantedWithOwnKey(world, 'upload');
    const match = 'Match User upload\\nChrootDirectory /srv\\nForceCommand internal-sftp\\n';
    realNode.inside('sh', '-c', `mkdir -p /srv; printf '${match}' >> /etc/ssh/sshd_config; pkill -HUP -o -x sshd`);
    const tunnel = () => logins.ssh('upload-laptop', '-W', '127.0.0.1:22', 'upload@ct');
    const keysBypassLock = async () =>
      JSON.stringify(await realNode.ask('ct.users', { vmid: VMID })).includes('keysBypassLock');
    // This is the lock as earlier versions made it.
    realNode.inside('usermod', '--shell', '/bascule-locked/bin/bash/nologin', 'upload');
    await expect.poll(tunnel).toContain('SSH-2.0');
    expect(await keysBypassLock()).toBe(true);

    world.clock.passes(61 * 60_000);
    await world.runs('access-ended');
    await world.becomes('done', 'ssh revoke');
    expect(await tunnel()).toContain('Permission denied');
    expect([await keysBypassLock(), realNode.inside('ls', '/home/upload/.ssh')]).toEqual([
      false,
      'authorized_keys.former\n',
    ]);
  });

  test('a new account inherits no ageing, and another person gets another home under its name', async () => {
    const defaults = "printf 'INACTIVE=1\\nEXPIRE=2020-01-01\\n' >> /etc/default/useradd";
    realNode.inside('sh', '-c', `sed -i 's/^PASS_MAX_DAYS.*/PASS_MAX_DAYS 90/' /etc/login.defs; ${defaults}`);
    const eli = { user: 'eli', marker };
    await ask('ct.user.ensure', { ...eli, sudo: false });
    expect(realNode.inside('getent', 'shadow', 'eli')).toMatch(/^eli:\*:\d+:0::7:::$/m);
    await ask('ct.user.remove', { user: 'eli', home: 'keep' });
    await ask('ct.user.ensure', { ...eli, sudo: false, newHome: true });
    expect(realNode.inside('stat', '-c', '%U %n', '/home/eli', '/home/eli.2')).toMatch(
      /^bascule-former-\d+ \/home\/eli\neli \/home\/eli\.2\n$/,
    );
  });
});
