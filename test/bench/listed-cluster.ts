import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { makeCertificate } from '../../adapters/simulator/certificate.ts';
import { calmCluster, NOT_THERE, type Size } from '../support/fakes/healthy-cluster.ts';
import type { Cluster } from './bots.ts';
import { run } from './processes.ts';

/** A calm cluster of VMs that also tells what only lists ask for: the token's rights and the disks of each guest. */
export async function openListedCluster(size: Size): Promise<Cluster & { close(): Promise<void> }> {
  const running = run('test/bench/listed-cluster.ts', [JSON.stringify(size)]);
  return { ...(JSON.parse(await running.prints('"urls"')) as Cluster), close: () => running.end() };
}

const RIGHTS = ['Sys.Audit', 'VM.Audit', 'VM.Backup', 'Datastore.Audit', 'Datastore.AllocateSpace'];

function detail(path: string): unknown {
  const [, vmid, part] = /\/qemu\/(\d+)\/(.+)$/.exec(path) ?? [];
  const name = `guest${vmid}`;
  if (part === 'config') return { name, digest: 'd', onboot: 1, scsi0: `local-zfs:vm-${vmid}-disk-0,size=8G` };
  if (part === 'status/current') return { name, status: 'running', cpus: 2, maxmem: 2e9 };
  if (path === '/access/permissions') return { '/': Object.fromEntries(RIGHTS.map((right) => [right, 1])) };
  return undefined;
}

if (import.meta.main) {
  const calm = calmCluster(JSON.parse(process.argv[2]!));
  const { key, cert, fingerprint } = makeCertificate(['localhost'], ['127.0.0.1']);
  const server = createServer({ key, cert }, (request, response) => {
    const path = request.url!.replace('/api2/json', '').split('?')[0]!;
    const data = detail(path) ?? calm(path, Math.floor(Date.now() / 1000));
    if (data === undefined) response.writeHead(500, NOT_THERE);
    response.end(JSON.stringify({ data: data ?? null }));
  });
  server.listen(0, '127.0.0.1', () => {
    const urls = [`https://127.0.0.1:${(server.address() as AddressInfo).port}`];
    const token = 'bench@pve!lists=00000000-0000-4000-8000-000000000000';
    process.stdout.write(`${JSON.stringify({ urls, fingerprint, token })}\n`);
  });
}
