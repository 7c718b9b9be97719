// Transact BOOTSTRAP NAME: what suites/transaction_clients.py says.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Transact {
  public static void main(String[] arguments) {
    String bootstrap = arguments[0], name = arguments[1];
    Map<String, Object> writing = Map.of("bootstrap.servers", bootstrap, "transactional.id", name);
    Map<String, Object> reading = Map.of("bootstrap.servers", bootstrap, "group.id", name, "enable.auto.commit", false,
        "isolation.level", "read_committed", "auto.offset.reset", "earliest");
    try (var producer = new KafkaProducer<>(writing, new StringSerializer(), new StringSerializer());
         var consumer = new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer())) {
      producer.initTransactions();
      int offset = 0;
      for (String value : List.of("first", "aborted", "last")) {
        producer.beginTransaction();
        for (int partition = 0; partition < 3; partition++) producer.send(new ProducerRecord<>(name, partition, null, value));
        producer.flush();
        if (!value.equals("last")) {
          producer.sendOffsetsToTransaction(Map.of(new TopicPartition("input", 0), new OffsetAndMetadata(++offset)), consumer.groupMetadata());
        }
        if (value.equals("aborted")) producer.abortTransaction();
        else producer.commitTransaction();
      }
      consumer.assign(IntStream.range(0, 3).mapToObj(partition -> new TopicPartition(name, partition)).toList());
      for (int ended = 0; ended < 3;) {
        for (var record : consumer.poll(Duration.ofSeconds(1))) {
          System.out.println(record.partition() + " " + record.value());
          if (record.value().equals("last")) ended++;
        }
      }
    }
  }
}
