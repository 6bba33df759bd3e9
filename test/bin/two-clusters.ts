import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { stringify } from 'yaml';
import { SITE_WORLDS } from '../../adapters/simulator/index.ts';
import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { sshOf } from '../support/fakes/bot-world.ts';
import { openSimulator, openSlackWithApp } from '../support/fakes/local-servers.ts';
import { githubPlatform } from '../support/platforms/github.ts';
import { ed25519 } from '../support/platforms/github-keys.ts';
import { behaveAsReleased } from '../support/released-program.ts';

/** The admin's `ssh` knows a node by its port. It keeps what it is sent, and notes that beside the calls of systemctl. */
const sshStandIn = (root: string) => `#!/bin/sh
port=$(echo " $*" | sed -n 's/.* -p \\([0-9]*\\).*/\\1/p')
[ ! -e '${root}'/off-$port ] || { echo "ssh: connect to host 127.0.0.1 port $port: No route to host" >&2; exit 255; }
cat > '${root}'/sent-$port
echo "ssh $port" >> '${root}'/calls
sleep 0.2
echo done
`;

/**
 * The site that an upgrade finds: the clusters `home` (ovh1 to ovh4) and `lab` (pve), whose nodes run the released
 * program until the admin's `ssh` sends them today's. `root` stands in for `/`.
 */
export async function openTwoClusters(root: string) {
  const ssh = { programSha256: nodeProgramSha256() };
  const home = await openSimulator({ ssh, speed: 0, past: true, taskMs: 20 });
  const lab = await openSimulator({ ssh, speed: 0, world: SITE_WORLDS['one-host']() });
  const slack = await openSlackWithApp({ U000ALICE: 'Alice', U000OSCAR: 'Oscar' });
  const github = await githubPlatform(() => Date.now());
  onTestFinished(() => github.close());
  github.person('oscar-hub', ed25519('oscar'));
  mkdirSync(join(root, 'bin'), { recursive: true });
  writeFileSync(join(root, 'bin/ssh'), sshStandIn(root), { mode: 0o755 });

  const nodes = [home, lab].flatMap((simulator) =>
    simulator.nodes.map((name) => {
      const { port } = simulator.ssh(name);
      const sent = join(root, `sent-${port}`);
      const isUpdated = () => existsSync(sent) && readFileSync(sent, 'utf8').includes(nodeProgramSha256());
      return { name, port, simulator, isUpdated, update: behaveAsReleased(simulator.nodeProgram(name)) };
    }),
  );
  const installing = setInterval(() => {
    for (const node of nodes) if (node.isUpdated()) node.update();
  }, 100);
  onTestFinished(() => clearInterval(installing));

  async function switchNode(name: string, state: 'on' | 'off') {
    const { port, simulator } = nodes.find((node) => node.name === name)!;
    if (state === 'on') rmSync(join(root, `off-${port}`));
    else writeFileSync(join(root, `off-${port}`), '');
    await (state === 'on' ? simulator.plug(name) : simulator.unplug(name));
  }

  /** Writes what the questions of `init` leave in a folder. */
  function writeConfig(folder: string, more: object = {}) {
    mkdirSync(folder, { recursive: true });
    const write = (name: string, text: string) => writeFileSync(join(folder, name), text, { mode: 0o600 });
    const clusters = Object.entries({ home, lab }).map(([name, simulator]) => {
      write(`key-${name}`, simulator.sshKey);
      const shell = { ...sshOf(simulator), key: `\${file:key-${name}}` };
      const access = { urls: simulator.urls.slice(0, 1), fingerprints: [simulator.fingerprint] };
      return [
        name,
        { ...access, token: simulator.token('bascule@pve!operate'), alerts: [{ slack: 'C000OPS' }], shell },
      ];
    });
    const config = {
      slack: { botToken: slack.botToken, appToken: slack.appToken, apiUrl: slack.apiUrl },
      github: { apiUrl: github.apiUrl, webUrl: github.webUrl, token: github.token },
      clusters: Object.fromEntries(clusters),
      people: {
        alice: { slack: 'U000ALICE', roles: ['admin'] },
        oscar: { slack: 'U000OSCAR', roles: ['operator'], github: 'oscar-hub' },
      },
    };
    write('bascule.yaml', stringify({ ...config, ...more }));
  }

  const updatedNodes = () => nodes.filter((node) => node.isUpdated()).map(({ name }) => name);
  return { home, slack, switchNode, writeConfig, updatedNodes };
}
