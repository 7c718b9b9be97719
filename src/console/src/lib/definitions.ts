// Tooltips for figures whose label does not say how they are computed.
export const DEFINITIONS = {
  consumerLag: 'The lag covers each partition that has a committed offset or is assigned to a member. Before the first commit, it counts from the log start offset, even if the consumer started at the end.',
  consumerLagTime: 'The age of the oldest unconsumed record',
  topicRecords: 'The count includes aborted records, but not abort markers.',
  growth: 'The records of the last 24 hours, multiplied by the average record size. If the records cover less than a day, the lowest rate of the last three 20-minute periods fills the rest.',
  mirrorLag: 'The records of the source that are not copied yet. The number does not grow while the source is unreachable.',
  mirrorLagTime: 'The longest time since a partition was known to have all records of the source',
  lastRound: 'The age of the last finished round. The copy has the records and committed offsets from before that time.',
  missed: 'The offsets that the source deleted before the mirror copied them',
  cpu: '100% is one fully used CPU.',
  disk: 'The fullest disk of the node',
  undecided: "This record's transaction, or an older one in the same partition, is still open.",
}
