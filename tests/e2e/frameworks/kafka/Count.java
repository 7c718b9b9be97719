// Count BOOTSTRAP DIRECTORY [leave|stay]: Kafka Streams counts the numbers of "input" by their last digit, through a repartition topic and a store.
// The n-th one with the digit d becomes 10 * (n - 1) + d: "output" has each number of the input once if, and only if, each is counted once.
// Without the third argument, the program is a static member and runs until it is killed. With it, SIGTERM closes the program:
// "leave" leaves the consumer group, and "stay" uses the default close(). The program prints how many changelog records it restores.
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.processor.StateRestoreListener;
import sun.misc.Signal;

public class Count {
  static class RestorePrinter implements StateRestoreListener {
    @Override public void onRestoreStart(TopicPartition changelog, String store, long start, long end) {}
    @Override public void onBatchRestored(TopicPartition changelog, String store, long end, long count) { System.out.println("restored " + count); }
    @Override public void onRestoreEnd(TopicPartition changelog, String store, long count) {}
  }

  public static void main(String[] arguments) throws InterruptedException {
    boolean closes = arguments.length > 2;
    var builder = new StreamsBuilder();
    builder.<String, String>stream("input")
        .groupBy((key, number) -> number.substring(number.length() - 1))
        .count()
        .toStream()
        .mapValues((digit, count) -> Long.toString(10 * (count - 1) + Long.parseLong(digit)))
        .to("output");
    var settings = new HashMap<String, Object>(Map.of(
        "bootstrap.servers", arguments[0], "state.dir", arguments[1], "application.id", "count",
        "processing.guarantee", "exactly_once_v2", "statestore.cache.max.bytes", 0,
        "default.key.serde", Serdes.StringSerde.class, "default.value.serde", Serdes.StringSerde.class));
    // A transaction that times out makes Streams discard its local state, and the default timeout is only 10 seconds.
    if (closes) settings.putAll(Map.of("repartition.purge.interval.ms", 1000, "producer.transaction.timeout.ms", 120_000));
    else settings.put("main.consumer.group.instance.id", "count");
    var streams = new KafkaStreams(builder.build(), new StreamsConfig(settings));
    streams.setGlobalStateRestoreListener(new RestorePrinter());
    streams.setStateListener((now, before) -> {
      if (now == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
    });
    streams.start();
    if (!closes) return;
    var stopped = new CountDownLatch(1);
    Signal.handle(new Signal("TERM"), signal -> stopped.countDown());
    stopped.await();
    if (arguments[2].equals("leave")) streams.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
    else streams.close();
  }
}
