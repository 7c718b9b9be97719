// The load program for the Java client. perf/stock_clients.py describes its arguments, commands and output.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

public class Load {
  static final long SECOND = 1_000_000_000L;
  static final AtomicLong SENT = new AtomicLong(), UNSENT = new AtomicLong(), RECEIVED = new AtomicLong();
  static volatile long from = Long.MAX_VALUE, until = Long.MAX_VALUE;
  static volatile boolean drained;
  static String bootstrap, topic;
  static int partitions, recordBytes, producers, consumers, rate;
  static boolean keyed;

  /** Each thread counts in a tally of its own, and adds that to the total when it ends. */
  static final class Tally {
    long records, checksum, measured;
    final long[] buckets = new long[4096];

    void count(long intended) {
      long now = System.nanoTime();
      records++;
      checksum += intended;
      if (now < from) return;
      if (now < until) measured++;
      buckets[(int) Math.ceil(128 * Math.log(Math.max(now - intended, 1)))]++;
    }

    synchronized void add(Tally other) {
      records += other.records;
      checksum += other.checksum;
      measured += other.measured;
      Arrays.setAll(buckets, index -> buckets[index] + other.buckets[index]);
    }

    String json() {
      return "{\"records\": %s, \"checksum\": %s, \"measured\": %s, \"buckets\": %s}"
          .formatted(records, checksum, measured, Arrays.toString(buckets));
    }
  }

  public static void main(String[] arguments) throws Exception {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> fail(error));
    bootstrap = arguments[0];
    topic = arguments[1];
    partitions = Integer.parseInt(arguments[2]);
    recordBytes = Integer.parseInt(arguments[3]);
    producers = Integer.parseInt(arguments[4]);
    consumers = Integer.parseInt(arguments[5]);
    rate = Integer.parseInt(arguments[6]);
    keyed = arguments[7].equals("1");
    Tally acked = new Tally(), consumed = new Tally();
    List<Thread> producing = new ArrayList<>(), consuming = new ArrayList<>();
    for (int number = 0; number < consumers; number++) {
      var consumer = newConsumer(number);
      consuming.add(new Thread(() -> consumed.add(consume(consumer))));
    }
    for (int number = 0; number < producers; number++) {
      var producer = newProducer();
      producing.add(new Thread(() -> acked.add(produce(producer))));
    }
    consuming.forEach(Thread::start);
    producing.forEach(Thread::start);
    var commands = new BufferedReader(new InputStreamReader(System.in));
    for (String command; (command = commands.readLine()) != null; ) {
      if (command.equals("start")) from = System.nanoTime();
      System.out.println(SENT.get());
    }
    until = System.nanoTime();
    for (var thread : producing) thread.join();
    while (consumers > 0 && RECEIVED.get() < acked.records && System.nanoTime() - until < 120 * SECOND) Thread.sleep(10);
    drained = true;
    for (var thread : consuming) thread.join();
    System.out.printf("{\"unsent\": %s, \"acked\": %s, \"consumed\": %s}%n", UNSENT, acked.json(), consumed.json());
  }

  static void fail(Throwable error) {
    error.printStackTrace();
    Runtime.getRuntime().halt(1);
  }

  static KafkaProducer<byte[], byte[]> newProducer() {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", bootstrap, "enable.idempotence", true, "acks", "all", "linger.ms", 1, "batch.size", 131072);
    var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    producer.partitionsFor(topic);
    return producer;
  }

  static KafkaConsumer<ByteBuffer, ByteBuffer> newConsumer(int number) {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "auto.offset.reset", "earliest");
    var consumer = new KafkaConsumer<>(settings, new ByteBufferDeserializer(), new ByteBufferDeserializer());
    consumer.assign(IntStream.range(0, partitions).filter(p -> p % consumers == number).mapToObj(p -> new TopicPartition(topic, p)).toList());
    consumer.assignment().forEach(consumer::position);
    return consumer;
  }

  static Tally produce(KafkaProducer<byte[], byte[]> producer) {
    var tally = new Tally();
    ByteBuffer key = ByteBuffer.allocate(8), value = ByteBuffer.allocate(recordBytes);  // send() copies both
    new Random().nextBytes(value.array());
    double interval = rate > 0 ? (double) SECOND * producers / rate : 0;
    for (long began = System.nanoTime(), number = 0; ; number++) {
      long now = System.nanoTime(), intended = rate > 0 ? began + (long) (number * interval) : now;
      if (intended >= until) break;
      if (now - SECOND > until) {
        UNSENT.addAndGet((long) Math.ceil((until - intended) / interval));
        break;
      }
      for (; now < intended; now = System.nanoTime()) LockSupport.parkNanos(intended - now);
      var record = new ProducerRecord<>(topic, keyed ? key.putLong(0, number).array() : null, value.putLong(0, intended).array());
      producer.send(record, (metadata, error) -> {
        if (error != null) fail(error);
        tally.count(intended);
      });
      SENT.incrementAndGet();
    }
    producer.close();  // waits for all acknowledgments
    return tally;
  }

  static Tally consume(KafkaConsumer<ByteBuffer, ByteBuffer> consumer) {
    var tally = new Tally();
    while (!drained) {
      var records = consumer.poll(Duration.ofMillis(100));
      for (var record : records) tally.count(record.value().getLong());
      RECEIVED.addAndGet(records.count());
    }
    consumer.close();
    return tally;
  }
}
