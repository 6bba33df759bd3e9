import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { onTestFinished } from 'vitest';
import { type RealNode, ran, sh, VMID } from './real-node.ts';

/** The container sees the machine's /usr as nobody's, and sudo works only from files of root. So it gets its own copies. */
const SET_UP = `set -eu
mkdir -p /opt /var/spool/cron/crontabs /var/log; ln -sfn /run /var/run
cp /usr/bin/sudo /usr/libexec/sudo/sudoers.so /opt/; chmod 4755 /opt/sudo
for kind in policy io audit; do echo "Plugin sudoers_$kind /opt/sudoers.so"; done > /etc/sudo.conf
printf 'root ALL=(ALL) ALL\\n@includedir /etc/sudoers.d\\n' > /etc/sudoers; chmod 440 /etc/sudoers
echo "127.0.0.1 localhost $(hostname)" > /etc/hosts
sed -i '/pam_loginuid\\|pam_limits/d' /etc/pam.d/*
mkdir -p /etc/ssh; ssh-keygen -q -t ed25519 -N '' -f /etc/ssh/host
printf 'HostKey /etc/ssh/host\\nUsePAM yes\\nKbdInteractiveAuthentication no\\n' > /etc/ssh/sshd_config
busybox ip link set lo up; /usr/sbin/sshd`;

/** Starts sshd with PAM in the real container, where `/opt/sudo` then works too. */
export function openContainerLogins(node: RealNode) {
  node.inside('sh', '-c', SET_UP);
  const ssh = (key: string, ...words: string[]) => {
    const options = [
      `ProxyCommand=lxc-attach -n ${VMID} --clear-env -- busybox nc 127.0.0.1 22`,
      'StrictHostKeyChecking=no',
      'UserKnownHostsFile=/dev/null',
      'KexAlgorithms=curve25519-sha256',
      'BatchMode=yes',
      'IdentitiesOnly=yes',
      'LogLevel=ERROR',
    ];
    return ['-F', 'none', ...options.flatMap((option) => ['-o', option]), '-i', join(node.folder, key), ...words];
  };
  return {
    /** Makes a key pair of this name, and returns its public key. */
    newKey(name: string): string {
      sh('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', join(node.folder, name));
      return readFileSync(join(node.folder, `${name}.pub`), 'utf8')
        .split(' ')
        .slice(0, 2)
        .join(' ');
    },
    /** Resolves all that ssh prints. */
    async ssh(key: string, ...words: string[]): Promise<string> {
      const { stdout, stderr } = await ran('ssh', ssh(key, ...words));
      return stdout + stderr;
    },
    /** Opens a shell until the test ends. The function runs a command in it, and resolves the first line of its output. */
    openSession(key: string, user: string): (command: string) => Promise<string> {
      const child = spawn('ssh', ssh(key, `${user}@ct`, 'sh'));
      onTestFinished(() => void child.kill());
      const lines = createInterface(child.stdout);
      return async (command) => {
        child.stdin.write(`{ ${command}; } 2>&1 | head -1\n`);
        return String((await once(lines, 'line'))[0]);
      };
    },
  };
}
