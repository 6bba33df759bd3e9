import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { useRealTime } from '../support/setup/time.ts';
import { openContainerLogins } from './node/container-logins.ts';
import { openRealNode, type RealNode, reasonToSkip, STAGE_TIMEOUT, VMID } from './node/real-node.ts';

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

  test('a lock', async () => {
    const [desk, laptop] = [logins.newKey('desk'), logins.newKey('laptop')];
    const dana = { user: 'dana', marker };
    await ask('ct.user.ensure', { ...dana, sudo: true });
    await ask('ct.keys.set', { ...dana, lines: [`${desk} ${marker}`] });
    expect(await logins.ssh('desk', 'dana@ct', 'id -un')).toBe('dana\n');
    const session = logins.openSession('desk', 'dana');
    expect(await session('/opt/sudo -n id -u')).toBe('0');
    await session(`echo '${laptop}' >> .ssh/authorized_keys; nohup sleep 4242 > /dev/null 2>&1 & echo started`);
    const crontab = '/var/spool/cron/crontabs/dana';
    realNode.inside(
      'sh',
      '-c',
      `echo '@reboot id -un > /tmp/dump' > ${crontab}; chown dana ${crontab}; chmod 600 ${crontab}`,
    );
    const tunnel = () => logins.ssh('laptop', '-W', '127.0.0.1:22', 'dana@ct');
    expect(await tunnel()).toContain('SSH-2.0');

    await ask('ct.keys.set', { ...dana, lines: [] });
    await ask('ct.user.ensure', { ...dana, sudo: false, lock: true });

    expect(await logins.ssh('laptop', 'dana@ct', 'id -un')).toContain('Permission denied');
    expect(await tunnel()).toContain('Permission denied');
    expect(await session('/opt/sudo -n id -u')).toContain('a password is required');
    expect(realNode.inside('ps', '-eo', 'user,args')).toMatch(/dana +sleep 4242/);
    realNode.inside('/usr/sbin/cron');
    await expect.poll(() => realNode.inside('sh', '-c', 'cat /tmp/dump || :')).toBe('dana\n');

    await ask('ct.keys.set', { ...dana, lines: [`${desk} ${marker}`] });
    expect(await logins.ssh('desk', 'dana@ct', 'echo $SHELL')).toBe('/bin/bash\n');
    expect(await logins.ssh('laptop', 'dana@ct', 'id -un')).toContain('Permission denied');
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
