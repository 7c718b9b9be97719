// Print BOOTSTRAP GROUP classic|consumer: a consumer with automatic commits prints 'partition offset value' for each committed record of "input".
// SIGTERM closes the consumer, which commits the offsets of all printed records.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;
import sun.misc.Signal;

public class Print {
  static volatile boolean stopped;

  public static void main(String[] arguments) {
    Signal.handle(new Signal("TERM"), signal -> stopped = true);
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[1], "group.protocol", arguments[2],
        "isolation.level", "read_committed", "auto.offset.reset", "earliest");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of("input"));
      while (!stopped) {
        for (var record : consumer.poll(Duration.ofMillis(100))) {
          System.out.println(record.partition() + " " + record.offset() + " " + record.value());
        }
      }
    }
  }
}
