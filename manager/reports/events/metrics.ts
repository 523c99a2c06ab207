import type { MetricSpec } from '../../../common/ports/metrics.ts';

export const publishedEvents: MetricSpec = {
  name: 'shoal_nats_published_total',
  help: 'Events that this manager published and NATS confirmed.',
};

export const publishedGaps: MetricSpec = {
  name: 'shoal_nats_gaps_total',
  help: 'Gap events that this manager published because events may be missing.',
};

export const waitingEvents: MetricSpec = {
  name: 'shoal_nats_backlog_events',
  help: 'Events that this manager keeps until NATS has them.',
};
