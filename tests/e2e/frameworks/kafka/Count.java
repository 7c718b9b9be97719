// Count BOOTSTRAP DIRECTORY: Kafka Streams counts the numbers of "input" by their last digit, through a repartition topic and a store.
// The n-th one with the digit d becomes 10 * (n - 1) + d: "output" has each number of the input once if, and only if, each is counted once.
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;

public class Count {
  public static void main(String[] arguments) {
    var builder = new StreamsBuilder();
    builder.<String, String>stream("input")
        .groupBy((key, number) -> number.substring(number.length() - 1))
        .count()
        .toStream()
        .mapValues((digit, count) -> Long.toString(10 * (count - 1) + Long.parseLong(digit)))
        .to("output");
    var streams = new KafkaStreams(builder.build(), new StreamsConfig(Map.of(
        "bootstrap.servers", arguments[0], "state.dir", arguments[1], "application.id", "count",
        "processing.guarantee", "exactly_once_v2", "statestore.cache.max.bytes", 0, "main.consumer.group.instance.id", "count",
        "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class)));
    streams.setStateListener((now, before) -> {
      if (now == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
    });
    streams.start();
  }
}
