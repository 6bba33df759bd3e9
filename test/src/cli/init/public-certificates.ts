import dns from 'node:dns';
import { once } from 'node:events';
import { type AddressInfo, isIP } from 'node:net';
import { pipeline } from 'node:stream';
import { connect, createServer, getCACertificates, setDefaultCACertificates } from 'node:tls';
import { onTestFinished, vi } from 'vitest';
import { ClusterCertificates } from '../../../../adapters/simulator/certificate.ts';
import { trustMachineCas } from '../../../../src/core/network/machine-cas.ts';

/** A certificate for these names from a CA that the machine trusts, as with ACME. Only the names in `hosts` resolve. */
export function openPublicCertificate(names: string[], hosts: Record<string, string>) {
  const certificates = new ClusterCertificates(names, []);
  trustMachineCas();
  const trusted = getCACertificates('default');
  setDefaultCACertificates([certificates.authority]);
  const { lookup } = dns;
  const resolver = vi.spyOn(dns, 'lookup').mockImplementation(((name: string, ...rest: ((error: Error) => void)[]) => {
    const address = hosts[name] ?? name;
    if (isIP(address)) Reflect.apply(lookup, dns, [address, ...rest]);
    else setImmediate(rest.at(-1)!, Object.assign(new Error(name), { code: 'ENOTFOUND' }));
  }) as never);
  const servers: ReturnType<typeof createServer>[] = [];
  onTestFinished(() => {
    for (const server of servers) server.close();
    resolver.mockRestore();
    setDefaultCACertificates(trusted);
  });
  let port = 0;
  return {
    fingerprint: () => certificates.node.fingerprint,
    urlOf: (host: string) => `https://${host}:${port}`,
    /** Shows the certificate in front of a simulated server, at its IP address, and resolves the new URL. */
    async serve(url: string, certificate = certificates.node) {
      const behind = new URL(url);
      const server = createServer(certificate, (socket) => {
        const upstream = connect({ host: behind.hostname, port: Number(behind.port), rejectUnauthorized: false });
        // A look at the certificate hangs up after the handshake.
        pipeline(socket, upstream, socket, () => upstream.destroy());
      });
      servers.push(server);
      await once(server.listen(port, behind.hostname), 'listening');
      port = (server.address() as AddressInfo).port;
      return `https://${behind.hostname}:${port}`;
    },
    renew() {
      certificates.renew();
      for (const server of servers) server.setSecureContext(certificates.node);
    },
  };
}
