import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { makeCertificate } from '../../adapters/simulator/certificate.ts';
import { calmCluster, NOT_THERE, type Size } from '../support/fakes/healthy-cluster.ts';
import type { Cluster } from './bots.ts';
import { run } from './processes.ts';

/** How many requests each side has made so far. Bascule sends a token, and the bare side sends none. */
export interface RequestCounts {
  ours: number;
  bare: number;
}

export interface LargeCluster extends Cluster {
  countRequests(): Promise<RequestCounts>;
  close(): Promise<void>;
}

/** A calm cluster of any size behind HTTPS, in a process of its own. */
export async function openLargeCluster(size: Size): Promise<LargeCluster> {
  const running = run('test/bench/large-cluster.ts', [JSON.stringify(size)]);
  const cluster = JSON.parse(await running.prints('"urls"')) as Cluster;
  let reports = 0;
  return {
    ...cluster,
    async countRequests() {
      reports += 1;
      running.signal('SIGUSR2');
      return JSON.parse(await running.prints(`"report":${reports},`)) as RequestCounts;
    },
    close: () => running.end(),
  };
}

/** Like pveproxy, it closes a connection after 5 idle seconds and after an error. */
function serve(size: Size): void {
  const answer = calmCluster(size);
  const { key, cert, fingerprint } = makeCertificate(['localhost'], ['127.0.0.1']);
  const counts: RequestCounts = { ours: 0, bare: 0 };
  let report = 0;
  process.on('SIGUSR2', () => {
    report += 1;
    process.stdout.write(`${JSON.stringify({ report, ...counts })}\n`);
  });
  const server = createServer({ key, cert, keepAliveTimeout: 5000 }, (request, response) => {
    counts[request.headers.authorization ? 'ours' : 'bare'] += 1;
    const data = answer(request.url!.replace('/api2/json', ''), Math.floor(Date.now() / 1000));
    if (data === undefined) response.writeHead(500, NOT_THERE, { connection: 'close' });
    else response.setHeader('content-type', 'application/json;charset=UTF-8');
    response.end(JSON.stringify({ data: data ?? null }));
  });
  server.listen(0, '127.0.0.1', () => {
    const urls = [`https://127.0.0.1:${(server.address() as AddressInfo).port}`];
    const token = 'bench@pve!watch=00000000-0000-4000-8000-000000000000';
    process.stdout.write(`${JSON.stringify({ urls, fingerprint, token })}\n`);
  });
}

if (import.meta.main) serve(JSON.parse(process.argv[2]!));
