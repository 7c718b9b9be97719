// node transact.mjs kafkajs|platformatic BOOTSTRAP NAME: what suites/transaction_clients.py says.
import { Consumer, MessagesStreamModes, Producer, stringDeserializers, stringSerializers } from '@platformatic/kafka'
import kafkajs from 'kafkajs'

process.env.KAFKAJS_NO_PARTITIONER_WARNING = '1'
const [library, bootstrap, name] = process.argv.slice(2)
const brokers = bootstrap.split(',')
const VALUES = ['first', 'aborted', 'last']
const messagesOf = (value) => [0, 1, 2].map((partition) => ({ topic: name, partition, value }))
let ended = 0

function show(partition, value) {
  console.log(`${partition} ${value}`)
  // Node.js queues the output that a full pipe does not take, and process.exit() discards that queue.
  if (value === 'last' && ++ended === 3) process.stdout.write('', () => process.exit(0))
}

async function withKafkajs() {
  const kafka = new kafkajs.Kafka({ brokers, logLevel: kafkajs.logLevel.NOTHING })
  const producer = kafka.producer({ transactionalId: name, idempotent: true, maxInFlightRequests: 1 })
  await producer.connect()
  for (const [number, value] of VALUES.entries()) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: name, messages: messagesOf(value) })
    if (value !== 'last') {
      await transaction.sendOffsets({ consumerGroupId: name, topics: [{ topic: 'input', partitions: [{ partition: 0, offset: `${number + 1}` }] }] })
    }
    await (value === 'aborted' ? transaction.abort() : transaction.commit())
  }
  const consumer = kafka.consumer({ groupId: `${name}-reader` })
  await consumer.subscribe({ topic: name, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ partition, message }) => show(partition, message.value.toString()) })
}

async function withPlatformatic() {
  const connection = { clientId: name, bootstrapBrokers: brokers }
  const consume = (consumer, topic) => consumer.consume({ topics: [topic], mode: MessagesStreamModes.EARLIEST, autocommit: false })
  const member = new Consumer({ ...connection, groupId: name })
  const input = (await consume(member, 'input'))[Symbol.asyncIterator]()
  const producer = new Producer({ ...connection, serializers: stringSerializers, idempotent: true, transactionalId: name })
  for (const value of VALUES) {
    const transaction = await producer.beginTransaction()
    await transaction.send({ messages: messagesOf(value) })
    if (value !== 'last') {
      await transaction.addConsumer(member)
      await transaction.addOffset((await input.next()).value)
    }
    await (value === 'aborted' ? transaction.abort() : transaction.commit())
  }
  const reader = new Consumer({ ...connection, groupId: `${name}-reader`, deserializers: stringDeserializers })
  for await (const message of await consume(reader, name)) show(message.partition, message.value)
}

await (library === 'kafkajs' ? withKafkajs() : withPlatformatic())
