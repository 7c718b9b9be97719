// Filters in the styles of other query languages either work or are explained.
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "esc/search/condition.h"
#include "esc/search/report.h"

namespace esc::search {
namespace {

constexpr WallMs kDialectNow = 1'770'000'000'000;

const async_client::RecordView kWanted{
    .partition = 3,
    .timestamp = kDialectNow - 5'000,
    .key = "k-7",
    .value = R"({"status":"PAID","total":200,"name":"M\u00fcller","paid":true,"coupon":null,"gift":1,
      "customer":{"city":"New York","order id":7},"items":[{"sku":"A"},{"sku":"B"}],"tags":["new","big"],
      "sizes":[5],"id":18446744073709551615,"note":"card is declined for user:42 at http://x/a 12:30",
      "$":{"id":1},"a[0]":1,"f[x]":1,"dc:title":"x","in":1,"where":1,"state":"OR","pair":"a||b","ok?":1})",
    .headers = {{"trace.id", "abc"}}};
const async_client::RecordView kUnwanted{
    .timestamp = 0,
    .key = "other",
    .value = R"({"status":"OPEN","total":50,"name":"Meier","paid":false,"coupon":"X","sizes":[1,9],
      "customer":{"city":"York"},"items":[{"sku":"C"}],"tags":["bigger"],"id":18446744073709551614})"};

// Splits a table at line breaks and at runs of three spaces.
std::vector<std::string> cells_of(std::string_view table) {
  std::vector<std::string> cells;
  for (std::size_t at = 0; (at = table.find_first_not_of(" \n", at)) != std::string_view::npos;) {
    const std::size_t end = std::min({table.find('\n', at), table.find("   ", at), table.size()});
    cells.emplace_back(table.substr(at, end - at));
    at = end;
  }
  return cells;
}

void expect_selects_wanted(std::string_view table) {
  for (const std::string& filter : cells_of(table)) {
    const auto condition = Condition::parse(filter, kDialectNow);
    EXPECT_TRUE(condition) << filter << ": " << condition.error();
    if (!condition) continue;
    DecodedRecord wanted(kWanted);
    DecodedRecord unwanted(kUnwanted);
    EXPECT_TRUE(condition->holds(wanted)) << filter;
    EXPECT_FALSE(condition->holds(unwanted)) << filter;
  }
}

json::Json report_of(std::string_view filter) {
  const Condition condition = Condition::parse(filter, kDialectNow).value();
  SearchReport report(condition);
  for (const auto* const view : {&kUnwanted, &kWanted}) {
    DecodedRecord record(*view);
    report.add(record, condition.holds(record));
  }
  return report.to_json();
}

TEST(Dialects, sql) {
  expect_selects_wanted(R"~(
    status = 'PAID'   status <> 'OPEN'   WHERE status = 'PAID' AND total > 100;   `status` = 'PAID';
    status IN ('PAID', 'NEW')   status in (PAID,NEW)   status NOT IN ('OPEN')   total in(200.0)
    total BETWEEN 100 AND 200 AND paid = TRUE   total not between 1 and 99   sizes between 4 and 6
    name LIKE 'M_ll%'   name NOT LIKE '%ier'   name ILIKE 'MÜ%'   name REGEXP 'l{2}'   name ~ '^M.l'
    coupon IS NULL   gift IS NOT NULL   coupon = NULL   paid IS TRUE   coupon in (Y, null)
    LENGTH(name) = 6   starts_with(status, 'PA')   NOT(total<100)   where coupon is null;
    status in PAID   status IN 'PAID'   status is not OPEN)~");
}

TEST(Dialects, jq_and_json_path) {
  expect_selects_wanted(R"~(
    .status == "PAID"   select(.total > 100 and .paid == true)   .items[].sku == "B"   has("gift")
    .["status"] == "PAID"   .items[-1].sku == "B"   .items | length > 1   .name | test("ll")
    select(.status | startswith("PA"))   .customer."order id" == 7   .items[]?.sku == "A"
    $.status = PAID   $.items[*].sku == 'B'   $['customer']['order id'] == 7   items[0].sku = A
    $[?(@.total > 100 && @.status == 'PAID')]   @.name =~ /^mü(l|x)/i   @.status in ['PAID'])~");
}

TEST(Dialects, javascript_and_cel) {
  expect_selects_wanted(R"~(
    status === "PAID" && total >= 200   status !== 'OPEN'   total>100&&paid==true   total==1||total==200
    !(status == "OPEN" || total < 100)   customer?.city === `New York`   return total > 100;
    name.includes("üll")   tags.includes("big")   !name.endsWith('ier')   name.match(/L+/i)
    name == "M\u00fcller"   status.startsWith("PA")   name.contains("ll")   has(gift)   size(items) == 2
    items.size() > 1   "big" in tags   5 in sizes   status in ["PAID", "NEW"]   name.matches("l\\w+")
    name matches 'l\w+'   @headers["trace.id"] == "abc"   @key.startsWith("k-")   name !~ ier)~");
}

TEST(Dialects, lucene) {
  expect_selects_wanted(R"~(
    status:PAID   status:"PAID" AND total:>100   status: PAID   status:(PAID OR NEW)   status:(X OR P*)
    total:[100 TO 200]   total:{50 TO *}   NOT total:[* TO 200}   -status:OPEN   +status:PAID +paid:true
    name:M?ll*   gift:*   _exists_:gift   customer.city:"New York"   name:/M.l+er/   @key:k-7   state:OR
    customer.city:'New York'   @time:[now-1h TO now])~");
}

TEST(Dialects, typed_or_pasted_text) {
  expect_selects_wanted(R"~(
    status = “PAID”   status = ‘PAID’   customer.city = „New York“   total ≥ 200   status≠OPEN
    customer.city = New York and total > 1   "status": "PAID"   "status": "PAID",   status is PAID
    total gt 100   status starts with PA   name not contains ier   gift exists   Müller   name = M\u00fcller
    @time > 2 hours ago   @time > 2026-01-01 14:30   @partition in (2, 3)   @header.trace.id exists
    id = 18446744073709551615   id > 18446744073709551614   paid = True   @size < 1 MB and gift = 1)~");
  expect_selects_wanted("status\u00a0=\u00a0PAID");
}

TEST(Dialects, released_filters_keep_their_meaning) {
  expect_selects_wanted(R"~(
    user:42   http://x/a   12:30   card is declined   declined is card   card in declined   card is
    status = PAID declined   declined not OPEN   $.id = 1   a[0] = 1   f[x] = 1   dc:title = x   ok? = 1
    dc:title contains x   in = 1   card in = 1   where = 1   state = OR   pair = a||b and gift = 1   user:
    sizes = [5]   "status":"PAID"   {"sku":"A"}   customer contains New   @value.a[0] = 1)~");
}

TEST(Dialects, null_arrays_backslashes_and_phrases) {
  const auto cells = cells_of(R"~(
    a = null               {"a":[1,null]}                 no
    a != null              {"a":[1,null]}                 yes
    a.b = null             {"a":[{"b":null},{"b":1}]}     no
    a.b = null             {"a":[{"b":null},{}]}          yes
    a = null               {"a":[]}                       no
    a.b includes null      {"a":[{"b":null},{"b":1}]}     yes
    a includes null        {"a":["null"]}                 no
    a < 2                  {"a":[5,1]}                    yes
    a < b                  {"a":["x"]}                    no
    a = "C:\\new"          {"a":"C:\\new"}                yes
    a = "C:\\new"          {"a":"C:\\\\new"}              no
    a = "C:\new"           {"a":"C:\\new"}                yes
    a contains "C:\new"    {"a":"C:\\new\\x"}             yes
    "C:\new"               in C:\new                      yes
    a = "x\ny"             {"a":"x\ny"}                   yes
    a = CORP\jo            {"a":"CORP\\jo"}               yes
    a = CORP\jo            {"a":"CORPjo"}                 no
    a > 11A                {"a":"12A"}                    yes
    a = */*                {"a":"*/*"}                    yes
    a = None               {"a":"None"}                   yes
    a = None               {}                             no
    error in payment       payment error in step 2        yes
    card is not valid      the card is not valid          yes
    card is not valid      other text                     no)~");
  ASSERT_EQ(cells.size() % 3, 0U);
  for (std::size_t i = 0; i < cells.size(); i += 3) {
    const async_client::RecordView view{.value = cells[i + 1]};
    DecodedRecord record(view);
    EXPECT_EQ(Condition::parse(cells[i], kDialectNow).value().holds(record), cells[i + 2] == "yes")
        << cells[i] << " on " << cells[i + 1];
  }
}

TEST(Dialects, unsupported_syntax_is_an_error_with_a_position_and_a_fix) {
  const auto cells = cells_of(R"~(
    SELECT * FROM t WHERE a = 1        1    after WHERE
    a = 1 ORDER BY b                   7    remove it
    a = 1 LIMIT 10                     7    remove it
    lower(name) = 'x'                  1    ilike
    name.toLowerCase() == 'x'          6    ilike
    a > now() - interval '1 day'       5    @time > 2h
    name = 'O''Brien'                  8    apostrophe
    customer->>'city' = 'x'            1    customer.city
    a in A, B                          6    in (A, B)
    a in (New York)                    11   in quotes
    a not in A                         10   in (A, B)
    a !== undefined                    1    null
    a equals to B                      1    use =
    isEmpty(a)                         1    in quotes
    a in ()                            7    (A, B)
    a = (A or B)                       5    in (A, B)
    a = 1, b = 2                       5    "and"
    a = 1 & b = 2                      7    "and"
    ä = ü | b = 2                      7    "or"
    a = 1 xor b = 2                    7    "or"
    1 < a < 5                          7    "and"
    total * 2 > 5                      1    constant
    total > 2 * 5                      11   constant
    a ~= b                             3    use =
    a == ["x", "y"]                    6    in (A, B)
    ["x", "y"].includes(a)             7    in (A, B)
    items.some(i => i.sku == 'A')      7    any element
    items.exists(i, i.sku == 'A')      7    any element
    .items[] | select(.sku == "A")     12   full path
    .tags | contains(["a"])            18   one value
    $.items[?(@.sku == 'A')]           1    any element
    $..sku = A                         1    full path
    items[0:2].sku = A                 1    [*]
    $.a == $.b                         8    constant
    $.paid                             1    $.paid exists
    !paid                              1    paid = false
    typeof a == 'string'               1    exists
    /x/.test(a)                        1    matches
    name:Muller~2                      1    remove ~2
    a:[1 TO 2                          10   [100 TO 200]
    {"total": {"$gt": 5}}              1    total > 100
    a matches "(?=x)"                  11   RE2
    a matches ".{900}"                 11   shorten
    @time > yesterday                  9    2h
    a = “x                             5    closing quotation mark
    a = 1 &&                           9    expected a condition
    total > 1,000                      9    1000.5
    total > $500                       9    1000.5
    total > 50+50                      9    1000.5
    total:100..300                     1    [100 TO 300]
    total::int > 5                     1    remove ::int
    day > DATE '2020-01-01'            1    remove DATE
    a = not null                       1    != null
    a is not in (X)                    1    not in (A, B)
    items[ 0 ].sku = A                 1    without spaces
    size(a)                            8    > 0)~");
  ASSERT_EQ(cells.size() % 3, 0U);
  for (std::size_t i = 0; i < cells.size(); i += 3) {
    const auto condition = Condition::parse(cells[i], kDialectNow);
    const std::string error = condition ? "accepted" : condition.error();
    EXPECT_TRUE(error.ends_with("(at character " + cells[i + 1] + ")") && error.contains(cells[i + 2]))
        << cells[i] << ": " << error;
  }
}

TEST(SearchReport, lists_the_fields_that_no_record_has) {
  EXPECT_EQ(report_of("total < 0 and (gift = 1 or staus = A or staus = B or @header.x = 1 or items[2] = 1)")
                ["missing_fields"]
                    .dump(),
            R"(["staus","@header.x","items[2]"])");
  EXPECT_EQ(report_of("staus != PAID")["missing_fields"].size(), 1U);
  EXPECT_EQ(report_of("staus:PAID")["missing_fields"].size(), 1U);
  EXPECT_EQ(report_of("user:42 card").dump(),
            R"({"missing_fields":[],"partly_decoded":0,"undecoded":0,"hints":[]})");
}

TEST(SearchReport, a_misread_filter_without_matches_is_an_error) {
  const auto cells = cells_of(R"~(
    value.status == "PAID"   @value.status
    key = k-7                @key
    items.length > 1         size(items)
    items.0.sku = A          items[0].sku
    100 < total              before the operator
    status = PA*             like
    status like 'PA*'        %
    status = PAID,NEW        in (A, B)
    coupon = undefined       null
    total = 1,000            separators
    total > gift             two fields
    total = gift             two fields
    total = 100..300         between
    total*2 > 5              field total*2
    STATUS = 'PAID'          field STATUS
    select(.paid)            .paid exists
    total between 100        no known operator
    total greater than 1     no known operator
    status in PAID NEW       no known operator
    total > 1 adn gift = 1   adn is not a keyword
    PAID -OPEN               "not"
    staus:PAID               field staus
    '.status == "PAID"'      outer quotes
    status = N'PAID'         whole value
    status != PAID card      value with spaces
    PAI*                     like
    {status: "PAID"}         name = VALUE
    status resembles PAID    no known operator)~");
  for (std::size_t i = 0; i < cells.size(); i += 2) {
    const std::string error = report_of(cells[i]).value("filter_error", "");
    EXPECT_TRUE(error.contains(cells[i + 1])) << cells[i] << ": " << error;
  }
}

TEST(SearchReport, an_understood_filter_without_matches_is_not_an_error) {
  for (const std::string& filter : cells_of(R"~(
    status = LOST   absent words   "user:43"   status = "PA*"   status = OPEN declined   "status" absent
    pair = a||b and total = 1   total > '99'   name > Z   status in LOST   @offset > 5)~"))
    EXPECT_EQ(report_of(filter).value("filter_error", ""), "") << filter;
  EXPECT_TRUE(report_of("total > '99'")["hints"].dump().contains("Remove the quotes"));
}

TEST(SearchReport, a_misread_filter_with_matches_has_a_hint) {
  for (const char* const filter : {"status != PA*", "paid", "total < gift", "tags is not empty"}) {
    const json::Json report = report_of(filter);
    EXPECT_EQ(report["hints"].size(), 1U) << filter;
    EXPECT_FALSE(report.contains("filter_error")) << filter;
  }
}

}  // namespace
}  // namespace esc::search
