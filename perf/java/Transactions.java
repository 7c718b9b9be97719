// Transactions BOOTSTRAP TOPIC PARTITIONS PRODUCERS WARM_UP_S DURATION_S: the load of perf/transactions. Prints one line of JSON.
// Each producer commits one transaction after the other, with a record of 100 bytes for each partition of a new topic. A transaction's time
// runs from its beginning until its commit is answered. In the end a consumer has to find every record committed.
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

public class Transactions {
  static final long SECOND = 1_000_000_000L;
  static final AtomicLong WRITTEN = new AtomicLong();
  static String bootstrap, topic;
  static int partitions;

  public static void main(String[] arguments) throws Exception {
    bootstrap = arguments[0];
    topic = arguments[1];
    partitions = Integer.parseInt(arguments[2]);
    double warmUp = Double.parseDouble(arguments[4]), duration = Double.parseDouble(arguments[5]);
    try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 3))).all().get();
      var producers = IntStream.range(0, Integer.parseInt(arguments[3])).mapToObj(Transactions::begin).toList();
      long from = System.nanoTime() + (long) (warmUp * SECOND), until = from + (long) (duration * SECOND);
      var pool = Executors.newCachedThreadPool();
      var running = pool.invokeAll(producers.stream().<Callable<List<Long>>>map(producer -> () -> run(producer, from, until)).toList());
      pool.shutdown();
      var times = new ArrayList<Long>();
      for (var one : running) times.addAll(one.get());
      if (times.isEmpty()) throw new IllegalStateException("no transaction completed during the run");
      times.sort(null);
      readAll();
      admin.deleteTopics(List.of(topic)).all().get();
      System.out.printf(Locale.ROOT, "{\"per_s\": %.1f, \"p50_ms\": %.3f, \"p99_ms\": %.3f}%n", times.size() / duration,
          times.get(times.size() / 2) / 1e6, times.get(times.size() * 99 / 100) / 1e6);
    }
  }

  /** With a first transaction, which waits for leaders and connections. */
  static KafkaProducer<byte[], byte[]> begin(int number) {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "transactional.id", topic + "-" + number,
        "retry.backoff.ms", System.getProperty("retry.backoff.ms"));
    var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    producer.initTransactions();
    transact(producer);
    return producer;
  }

  static void transact(KafkaProducer<byte[], byte[]> producer) {
    producer.beginTransaction();
    for (int partition = 0; partition < partitions; partition++) producer.send(new ProducerRecord<>(topic, partition, null, new byte[100]));
    producer.commitTransaction();
    WRITTEN.addAndGet(partitions);
  }

  /** Nanoseconds of those that ended in the time. */
  static List<Long> run(KafkaProducer<byte[], byte[]> producer, long from, long until) {
    var times = new ArrayList<Long>();
    try (producer) {
      for (long began = System.nanoTime(), ended; began < until; began = ended) {
        transact(producer);
        ended = System.nanoTime();
        if (ended >= from && ended < until) times.add(ended - began);
      }
    }
    return times;
  }

  static void readAll() {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "isolation.level", "read_committed", "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(IntStream.range(0, partitions).mapToObj(partition -> new TopicPartition(topic, partition)).toList());
      long read = 0, until = System.nanoTime() + 120 * SECOND;
      while (read < WRITTEN.get() && System.nanoTime() < until) read += consumer.poll(Duration.ofSeconds(1)).count();
      if (read != WRITTEN.get()) throw new IllegalStateException(read + " records are committed, of " + WRITTEN);
    }
  }
}
