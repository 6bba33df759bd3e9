import { onTestFinished } from 'vitest';
import { ProxmoxClient, type ProxmoxEvent } from '../../../adapters/proxmox/client.ts';
import type { TlsTrust } from '../../../adapters/proxmox/tls.ts';
import { Replay } from './proxmox-recordings.ts';

export const secret = '6f1d4a52-7c1e-4d0e-9a55-0c7e1d2b3a4f';
export const token = `bot@pve!chatops=${secret}`;

/** A server that says what it is told. */
export async function replay(answer?: Replay['answer']): Promise<Replay & { url: string }> {
  const server = new Replay();
  onTestFinished(() => server.close());
  if (answer) server.answer = answer;
  return Object.assign(server, { url: await server.listen() });
}

const PATIENT = { connect: 60_000, local: 60_000, read: 60_000, write: 60_000 };

/** Only for a server that hangs. On a busy machine, one that answers may need longer than this. */
export const IMPATIENT = { ...PATIENT, local: 2000, read: 2000, write: 2000 };

/** A client of these servers. */
export function connect(
  servers: readonly { url: string }[],
  tls: TlsTrust,
  onEvent?: (event: ProxmoxEvent) => void,
  timings = PATIENT,
): ProxmoxClient {
  const client = new ProxmoxClient({
    name: 'off',
    urls: servers.map(({ url }) => url),
    token,
    tls,
    timings,
    onEvent,
  });
  onTestFinished(() => client.close());
  return client;
}

export const pinned = (...servers: readonly Replay[]): TlsTrust => ({
  fingerprints: servers.map((server) => server.certificate.fingerprint),
});

export const read = { says: 'the version', path: '/version', query: {} };
export const write = { method: 'POST', path: '/nodes/ovh1/lxc', params: { vmid: 103, unprivileged: true } } as const;

/** An address where nobody listens. */
export async function nobody(): Promise<{ url: string }> {
  const server = new Replay();
  const url = await server.listen();
  await server.close();
  return { url };
}
