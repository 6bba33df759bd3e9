import type { ApiResponse } from './http.ts';
import { NotConnected } from './tls.ts';

/** These functions decide whether a call is tried again, at the same address or at the next one. */

/**
 * The node cannot read /etc/pve, since pmxcfs is down there: it refuses each call before it begins, also those that it
 * would only pass on (PVE 9.2, source).
 */
export const isPmxcfsDown = ({ status, reason }: Pick<ApiResponse, 'status' | 'reason'>): boolean =>
  status === 500 && reason.startsWith('RPCEnvironment init request failed');

/**
 * The daemons behind the entry node are down when it answers 595 to 599 for a path that no other node had to answer. A
 * refused connection looks the same whichever node refused it, and is quickly tried again elsewhere.
 */
export function isEntryNodeBroken(answer: ApiResponse, path: string): boolean {
  if (isPmxcfsDown(answer)) return true;
  // There a 503 is the backup's own slowness, which is the same behind every address.
  if (path.endsWith('/file-restore/list') && answer.status < 595) return false;
  if (answer.status >= 595) return !path.startsWith('/nodes/') || answer.reason === 'Connection refused';
  return [502, 503, 504].includes(answer.status);
}

/** Proxmox, or a proxy in front of it, gave up waiting. */
export const isTimeoutAnswer = ({ status }: ApiResponse): boolean => status === 596 || status === 504;

export const isTimeoutError = (error: unknown): boolean =>
  ['UND_ERR_HEADERS_TIMEOUT', 'UND_ERR_BODY_TIMEOUT'].includes((error as NodeJS.ErrnoException).code ?? '');

export const wasConnectionCut = (error: unknown) =>
  !(error instanceof NotConnected) &&
  ['ECONNRESET', 'EPIPE', 'UND_ERR_SOCKET'].includes((error as NodeJS.ErrnoException).code ?? '');

export const sentStateOf = (error: unknown) => (error instanceof NotConnected ? 'no' : 'unknown');
