// TimeOut BOOTSTRAP NAME STEP...: what suites/transaction_clients.py says.
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;

public class TimeOut {
  public static void main(String[] arguments) {
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "transactional.id", arguments[1], "transaction.timeout.ms", 2000);
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      for (String step : List.of(arguments).subList(2, arguments.length)) {
        try {
          switch (step) {
            case "begin" -> producer.beginTransaction();
            case "send" -> producer.send(new ProducerRecord<>("t", "value")).get();
            case "commit" -> producer.commitTransaction();
            case "abort" -> producer.abortTransaction();
            default -> Thread.sleep(6000);
          }
          System.out.println(step + " ok");
        } catch (Exception error) {
          System.out.println(step + " " + (error.getCause() == null ? error : error.getCause()).getClass().getSimpleName());
        }
      }
    }
  }
}
