#include "derived_state.h"

#include <algorithm>

#include "../log/state_format.h"
#include "esc/base/fields.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

// Only an unhealthy cluster has more than `count_max` leader epochs within a topic's retention. The oldest
// are then dropped.
void note_epoch(std::vector<EpochStart>& epochs, std::int32_t epoch, Offset base, Offset log_start,
                std::size_t count_max) {
  if (!epochs.empty() && epoch <= epochs.back().epoch) return;
  // Drop epochs whose records have all been deleted.
  while (epochs.size() > 1 && (epochs[1].start <= log_start || epochs.size() >= count_max))
    epochs.erase(epochs.begin());
  epochs.push_back({epoch, base});
}

bool decode_epochs(ByteView bytes, std::vector<EpochStart>& epochs) {
  ByteReader reader(bytes);
  read_into(reader, epochs);
  const auto goes_back = [](const auto& a, const auto& b) { return b.epoch <= a.epoch || b.start < a.start; };
  return reader.at_end() && std::ranges::adjacent_find(epochs, goes_back) == epochs.end();
}

// Skips obsolete aborted transactions, because their state records are never erased individually.
bool add_aborted(ByteView bytes, PartitionTransactions& transactions) {
  ByteReader reader(bytes);
  while (!reader.at_end()) {
    const auto aborted = read_fields<AbortedTransaction>(reader);
    if (reader.failed()) return false;
    if (aborted.marker >= transactions.forgotten_until) transactions.aborted.push_back(aborted);
  }
  return true;
}

std::optional<ByteView> find_section(ByteView memory, Section wanted) {
  ByteReader reader(memory);
  while (!reader.at_end()) {
    const auto kind = static_cast<Section>(reader.number<std::uint8_t>());
    const ByteView body = reader.blob();
    if (reader.failed()) return std::nullopt;
    if (kind == wanted) return body;
  }
  return std::nullopt;
}

}  // namespace

// Runs even if the batch is already in the segment files.
Status DerivedState::remember_batch(const EntryRecord& record) {
  Partition* const partition = partitions_.find(record.partition_id);
  const auto batch = wire::BatchView::parse(ByteView(record.body, record.body_bytes));
  if (partition == nullptr || !batch || record.index <= partition->memory().through) return {};
  context_.memory_changes(*partition);
  note_epoch(partition->memory().epochs, batch->leader_epoch(), Offset(batch->base_offset()),
             partition->log_start_offset(), context_.options.epochs_max);
  OpenTransaction* const open = batch->transactional() ? branches_.remember(*partition, *batch) : nullptr;
  if (batch->control()) return {};
  if (Status status = ids_.remember(*partition, record, *batch, open); !status) return status;
  auto sequenced = producer_batch(partition->id(), batch->bytes());
  if (!sequenced) return {};
  place(*sequenced, record);
  producers_.commit(*sequenced);
  return {};
}

void DerivedState::remember_sequence(const EntryRecord& record) {
  const Partition* const partition = partitions_.find(record.partition_id);
  if (partition == nullptr || record.index <= partition->memory().through) return;
  auto batch = decode_sequence(partition->id(), ByteView(record.body, record.body_bytes));
  ESC_ASSERT_MSG(batch.has_value(), "a committed sequence entry cannot be decoded");
  place_in_log(*batch, record);
  producers_.commit(*batch);
}

void DerivedState::remember_mark(const EntryRecord& record) {
  Partition* const partition = partitions_.find(record.partition_id);
  if (partition == nullptr || record.index <= partition->memory().through) return;
  context_.memory_changes(*partition);
  partition->memory().mirror_mark = decode_mark(ByteView(record.body, record.body_bytes));
  ESC_ASSERT_MSG(partition->memory().mirror_mark != nullptr, "a committed mirror mark cannot be decoded");
}

void DerivedState::lose_leadership() {
  if (!context_.is_injected(InjectedBug::producers_kept_at_step_down)) producers_.lose_leadership();
  ids_.lose_leadership();
}

void DerivedState::save(Partition& partition, CheckpointPartition& out,
                        std::vector<ForgottenIds>& forgotten) {
  ids_.collect(partition, forgotten);
  branches_.forget_aborted(partition, out.state);
  const PartitionDerivedState& memory = partition.memory();
  out.memory.clear();
  out.memory_through = memory.through;
  if (context_.is_injected(InjectedBug::producers_not_in_checkpoint)) return;
  ByteWriter writer(out.memory);
  const bool injected_bug = context_.is_injected(InjectedBug::event_ids_not_in_checkpoint);
  if (memory.ids != nullptr && !memory.ids->window.empty() && !injected_bug) {
    write_section(out.memory, Section::duplicates, [&] { memory.ids->window.save(out.memory); });
  }
  const PartitionTransactions& transactions = memory.transactions;
  if (transactions.known_until > Offset(0) &&
      !context_.is_injected(InjectedBug::transactions_not_in_checkpoint)) {
    write_section(out.memory, Section::transactions, [&] {
      // The last field is an empty list of aborted transactions.
      write_fields(writer, transactions.known_until, transactions.forgotten_until, transactions.open,
                   std::uint32_t{0});
    });
  }
  if (memory.mirror_mark != nullptr)
    write_section(out.memory, Section::mirror_mark, [&] { write_fields(writer, *memory.mirror_mark); });
  if (!memory.epochs.empty())
    write_section(out.memory, Section::epochs, [&] { write_fields(writer, memory.epochs); });
}

Status DerivedState::load(const Checkpoint& checkpoint, const std::string& path) {
  producers_.table().clear();
  for (const CheckpointPartition& record : checkpoint.partitions) {
    if (Status status = load(*partitions_.find(record.identity.id), record, path); !status) return status;
  }
  producers_.table().finish_load();
  if (branches_.load(checkpoint.branches)) return {};
  return fail(Errc::unsupported,
              "checkpoint " + path +
                  ": its open transactions cannot be read; use the build that wrote the checkpoint");
}

Status DerivedState::load(Partition& partition, const CheckpointPartition& record, const std::string& path) {
  const auto damaged = [&](const char* what) {
    return fail(Errc::unsupported, "checkpoint " + path + ": the " + what + " of partition " +
                                       std::to_string(partition.id().value()) +
                                       " cannot be read; use the build that wrote the checkpoint");
  };
  PartitionDerivedState& memory = partition.memory();
  memory.epochs.clear();
  memory.ids.reset();
  memory.transactions = {};
  memory.mirror_mark.reset();
  ByteReader reader(record.memory);
  while (!reader.at_end()) {
    const auto kind = static_cast<Section>(reader.number<std::uint8_t>());
    const ByteView body = reader.blob();
    if (reader.failed()) return damaged("memory");
    switch (kind) {
      case Section::producers:
        if (!producers_.table().load(partition.id(), body)) return damaged("list of producers");
        break;
      case Section::epochs:
        if (!decode_epochs(body, memory.epochs)) return damaged("list of leader epochs");
        break;
      case Section::duplicates:
        memory.ids = std::make_unique<PartitionIds>();
        if (!memory.ids->window.load(body)) return damaged("list of event ids");
        break;
      case Section::transactions: {
        ByteReader section(body);
        memory.transactions = read_fields<PartitionTransactions>(section);
        if (!section.at_end()) return damaged("list of transactions");
        break;
      }
      case Section::aborted:
        if (!add_aborted(body, memory.transactions)) return damaged("list of aborted transactions");
        break;
      case Section::mirror_mark:
        memory.mirror_mark = decode_mark(body);
        if (memory.mirror_mark == nullptr) return damaged("mirror mark");
        break;
      default: return damaged("unknown state section");
    }
  }
  memory.through = record.memory_through;
  return {};
}

std::optional<ByteView> event_ids_section(ByteView memory) {
  return find_section(memory, Section::duplicates);
}

Offset aborted_forgotten_until(ByteView memory) {
  ByteReader reader(find_section(memory, Section::transactions).value_or(ByteView()));
  return read_fields<PartitionTransactions>(reader).forgotten_until;
}

}  // namespace esc::replica
