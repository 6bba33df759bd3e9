import type { Questions } from './question.ts';

export const kubernetesQuestions: Questions = {};
