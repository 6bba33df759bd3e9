import type { Questions } from './question.ts';

export const vpnQuestions: Questions = {};
