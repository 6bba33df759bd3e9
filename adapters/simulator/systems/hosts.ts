import type { Questions } from './question.ts';

export const hostsQuestions: Questions = {};
