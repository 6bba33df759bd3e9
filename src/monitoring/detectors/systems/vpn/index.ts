import type { System } from '../system.ts';

export const vpnSystems: readonly System[] = [];
