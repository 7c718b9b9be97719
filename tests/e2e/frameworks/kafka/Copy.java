// Copy BOOTSTRAP: consumes "input" and produces to "output" in transactions, as KafkaProducer's manual has it, until it is killed.
// Two members of a group share the work, and each aborts every seventh transaction. An error that an abort does not mend ends the program.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Copy {
  public static void main(String[] arguments) {
    Thread.setDefaultUncaughtExceptionHandler((thread, error) -> {
      error.printStackTrace();
      Runtime.getRuntime().halt(1);
    });
    for (String name : List.of("copy-1", "copy-2")) new Thread(() -> copy(arguments[0], name)).start();
  }

  static void copy(String bootstrap, String name) {
    Map<String, Object> writing = Map.of("bootstrap.servers", bootstrap, "transactional.id", name);
    Map<String, Object> reading = Map.of("bootstrap.servers", bootstrap, "group.id", "copy", "group.instance.id", name,
        "enable.auto.commit", false, "isolation.level", "read_committed", "auto.offset.reset", "earliest");
    var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
    var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer());
    insist(producer::initTransactions);
    consumer.subscribe(List.of("input"));
    for (int count = 0;;) {
      var records = consumer.poll(Duration.ofSeconds(1));
      if (records.isEmpty()) continue;
      producer.beginTransaction();
      try {
        for (var record : records) producer.send(new ProducerRecord<>("output", record.value(), record.value()));
        insist(() -> producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata()));
        if (++count % 7 != 0) {
          insist(producer::commitTransaction);
          continue;
        }
        producer.flush();
      } catch (KafkaException error) {
        System.err.println(name + " aborts after " + error);
      }
      insist(producer::abortTransaction);
      for (var partition : records.partitions()) consumer.seek(partition, records.records(partition).get(0).offset());
    }
  }

  /** After a timeout the outcome is unknown, and nothing but the same call is allowed. */
  static void insist(Runnable call) {
    while (true) {
      try {
        call.run();
        return;
      } catch (TimeoutException error) {
        System.err.println("again after " + error);
      }
    }
  }
}
