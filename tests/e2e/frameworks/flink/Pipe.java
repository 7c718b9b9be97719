// Pipe BOOTSTRAP DIRECTORY INCREMENTING|POOLING: a Flink job copies "input" to "output", exactly once by its KafkaSink.
// It fails at every thousandth number, once: then Flink commits what its last checkpoint has prepared, and aborts what came after.
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class Pipe {
  static final Set<String> FAILED_AT = ConcurrentHashMap.newKeySet();

  static String failSometimes(String number) {
    if (number.endsWith("999") && FAILED_AT.add(number)) throw new IllegalStateException("planned failure at " + number);
    return number;
  }

  public static void main(String[] arguments) throws Exception {
    var flink = StreamExecutionEnvironment.createLocalEnvironment(1, Configuration.fromMap(Map.of(
        "execution.checkpointing.interval", "500 ms", "io.tmp.dirs", arguments[1], "rest.bind-address", "127.0.0.1",
        "jobmanager.bind-host", "127.0.0.1", "taskmanager.bind-host", "127.0.0.1", "restart-strategy.type", "fixed-delay",
        "restart-strategy.fixed-delay.attempts", "1000000", "restart-strategy.fixed-delay.delay", "100 ms")));
    var source = KafkaSource.<String>builder().setBootstrapServers(arguments[0]).setTopics("input")
        .setValueOnlyDeserializer(new SimpleStringSchema()).build();
    var sink = KafkaSink.<String>builder().setBootstrapServers(arguments[0]).setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
        .setTransactionalIdPrefix("pipe").setTransactionNamingStrategy(TransactionNamingStrategy.valueOf(arguments[2]))
        .setRecordSerializer(KafkaRecordSerializationSchema.<String>builder().setTopic("output")
            .setKeySerializationSchema(new SimpleStringSchema()).setValueSerializationSchema(new SimpleStringSchema()).build())
        .build();
    flink.fromSource(source, WatermarkStrategy.noWatermarks(), "input").map(Pipe::failSometimes).sinkTo(sink);
    flink.execute();
  }
}
