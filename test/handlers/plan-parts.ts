import { isApiCall, type Plan } from '../../src/core/plans/plan.ts';

export const paramsOf = ({ steps: [first] }: Plan) => (first && isApiCall(first.call) ? first.call.params : {});
