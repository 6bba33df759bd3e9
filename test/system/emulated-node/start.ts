import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { build } from './build/stages.ts';
import { boot, makeKey } from './qemu.ts';
import { RootShell } from './root-shell.ts';

/** What tests need to know of a running machine. It lies in the machine's folder, beside the keys `root` and `bot`. */
export interface Address {
  readonly port: number;
  readonly hostKey: string;
}

export const addressOf = (folder: string): Address => JSON.parse(readFileSync(join(folder, 'address.json'), 'utf8'));

export const guestFile = (name: string): string => readFileSync(join(import.meta.dirname, 'guest', name), 'utf8');

/** Builds and boots a machine, whose keys and address go into an empty folder. Resolves what ends it. */
export async function start(folder: string): Promise<() => Promise<void>> {
  const hardware = await build();
  console.log(`Booting the test node. Its console is in ${join(folder, 'console.log')}`);
  const { port, root, stop } = await boot(hardware, folder);
  try {
    await root.sh(guestFile('prepare.sh'), { seconds: 900 });
    const hostKey = (await root.sh('ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub')).split(' ')[1]!;
    makeKey(join(folder, 'bot'));
    writeFileSync(join(folder, 'address.json'), JSON.stringify({ port, hostKey } satisfies Address));
    return stop;
  } catch (error) {
    await stop();
    throw error;
  } finally {
    await root.close();
  }
}

/** Puts this checkout's node program on the machine, as the manual says, and the stand-in for `pct`. */
export async function install(folder: string): Promise<void> {
  const root = await RootShell.open(addressOf(folder).port, join(folder, 'root'));
  try {
    await root.put('/usr/sbin/pct', guestFile('pct'), '0755');
    // The script keeps a config that is there, and that one may be of another checkout.
    await root.sh('rm -f /etc/bascule-node.json; cat > /root/setup.sh; sh /root/setup.sh', {
      input: setupScript(folder),
    });
    // The script reloads sshd, which on a busy host refuses the next login for some seconds.
    await root.until('ssh-keyscan -t ed25519 127.0.0.1 | grep ed25519');
  } finally {
    await root.close();
  }
}

function setupScript(folder: string): string {
  const config = join(folder, 'bascule.yaml');
  const { port, hostKey } = addressOf(folder);
  const template = join(folder, 'site.conf');
  writeFileSync(template, readFileSync(new URL('../../../adapters/simulator/demo-site.conf', import.meta.url)), {
    mode: 0o600,
  });
  const off = {
    urls: ['https://127.0.0.1:8006'],
    token: 'bascule@pve!operate=00000000-0000-0000-0000-000000000000',
    shell: {
      key: `\${file:${join(folder, 'bot')}}`,
      nodes: { ovh2: { host: '127.0.0.1', port, hostKeys: [hostKey] } },
    },
    house: { ssh: { jump: { node: 'ovh2', host: 'gate.example.org' } }, proxy: { vmid: 701, template } },
  };
  writeFileSync(config, stringify({ clusters: { off } }), { mode: 0o600 });
  const bascule = join(import.meta.dirname, '../../../bin/bascule.cjs');
  const options = ['--script', '--config', config];
  return execFileSync(process.execPath, [bascule, 'setup', 'node', ...options], { encoding: 'utf8' });
}
