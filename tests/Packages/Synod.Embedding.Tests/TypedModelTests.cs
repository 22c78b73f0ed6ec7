using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;
using Synod.TypedState.Indexes;
using Synod.TypedState.Replication;

namespace Synod.Embedding.Tests;

/// <summary>Private setters, typed ids, pages and prepared indexes, without a node.</summary>
public sealed partial class TypedModelTests
{
    private static readonly CustomerId Ann = new("ann+ä");

    private readonly TestState<Ledger> _ledger = new();

    public TypedModelTests() => _ledger.Run(
        static s => Enumerable.Range(1, 12).Count(i => s.Invoices.TryAdd(new(i), new(i <= 10 ? Ann : new("bob")))));

    [Fact]
    public void A_private_setter_is_stored_and_indexed()
    {
        _ledger.Run(static s => s.Invoices[new(3)].Pay(5));

        Assert.Equal(5, _ledger.State.Invoices[new(3)].Paid);
        Assert.Equal([new(3)], _ledger.State.ByPaid.Range(1, null).Keys.Select(_ledger.State.Invoices.KeyOf));
    }

    [Fact]
    public void Ids_come_back_in_their_order()
    {
        AssertKeys<InvoiceId>(new(long.MinValue), new(-10), new(-9), new(0), new(9), new(10), new(long.MaxValue));
        AssertKeys(0ul, ulong.MaxValue);
        AssertKeys(Guid.Empty, Guid.AllBitsSet);
        AssertKeys(new CustomerId(""), new("00000000000000000001"), Ann);
        AssertKeys<Sku>(new("00000000000000000001"), new("pen"));
        Assert.Equal("00000000000000000042", _ledger.State.Invoices.TextOf(new(42)));
        Assert.Equal(3, _ledger.State.Invoices.Range(new(8), new(11)).Count);
    }

    [Fact]
    public void What_is_no_id_is_refused()
    {
        Assert.Throws<StateFormatException>(() => new TestState<Keyed<Invoice>>());
        Assert.Throws<StateFormatException>(() => _ledger.State.Invoices.KeyOf("42"));
        Assert.Throws<ArgumentException>(() => new TestState<Keyed<CustomerId>>().State.All[default]);
        Assert.Throws<ArgumentException>(() => _ledger.State.ByCustomer.Find("ann"));
        Assert.Throws<ArgumentException>(() => _ledger.State.ByCustomer.Range(Ann, null));
        Assert.Single(StateShape.Of<Keyed<InvoiceId>>().ConflictsWith(StateShape.Of<Keyed<string>>()));
        Assert.Empty(StateShape.Of<Keyed<InvoiceId>>().ConflictsWith(StateShape.Of<Keyed<int>>()));
    }

    [Theory]
    [InlineData(false, 3)]
    [InlineData(true, 3)]
    [InlineData(false, 5)]
    public void Pages_have_each_row_with_an_equal_value_once(bool isDescending, int size)
    {
        var expected = Range().Keys.ToList();
        List<string> found = [];
        string? cursor = null;
        do
        {
            (var rows, cursor) = Range().Page(size, cursor);
            found.AddRange(rows.Select(static row => row.Key));
            _ledger.Run(s => found.Count > size || s.Invoices.ByText.Remove(rows[^1].Key));
            Assert.NotEmpty(rows);
        }
        while (cursor is not null);

        Assert.Equal(10, found.Count);
        Assert.Equal(expected, found);

        RowRange<Invoice> Range() =>
            isDescending ? _ledger.State.ByCustomer.Find(Ann).Descending() : _ledger.State.ByCustomer.Find(Ann);
    }

    [Fact]
    public void A_cursor_leaves_no_range_and_fits_only_its_order()
    {
        var (ann, bob) = (_ledger.State.ByCustomer.Find(Ann), _ledger.State.ByCustomer.Find(new CustomerId("bob")));
        var cursor = ann.Page(1).Next!;

        Assert.Equal(2, bob.Page(100, cursor).Rows.Count);
        Assert.Empty(ann.Page(100, bob.Page(1).Next).Rows);
        Assert.Equal(10, ann.Descending().Page(100, bob.Descending().Page(1).Next).Rows.Count);
        Assert.All([cursor[..^2], "?", "AA"], bad => Assert.Throws<ArgumentException>(() => ann.Page(1, bad)));
        Assert.Throws<ArgumentException>(() => ann.Descending().Page(1, cursor));
        Assert.Throws<ArgumentException>(() => _ledger.State.ByPaid.Find(0).Page(1, cursor));
    }

    [Fact]
    public void A_prepared_index_follows_the_rows_that_have_changed_since()
    {
        var (prepared, definition) = (new PreparedIndexes(), new Ledger().Schema.Indexes[1].Definition);
        var before = _ledger.Rows.With(new RowKey(RowKey.Indexes, definition.Name), null);
        prepared.Prepare(before, long.MaxValue);
        _ledger.Run(static s =>
            (s.Invoices[new(3)].Pay(5), s.Invoices.Remove(new(4)), s.Invoices.TryAdd(new(20), new(Ann))));

        var built = prepared.Build(definition, _ledger.Rows.Of("invoices"));

        var expected = _ledger.Rows.TableOf("invoices").IndexOf(definition.Name)!;
        Assert.Equal(expected.Entries.Between(null, null), built.Entries.Between(null, null));
        Assert.Equal(expected.Bytes, built.Bytes);
        Assert.Same(prepared.Build(definition, before.Of("invoices")).Entries.Keys.First(), built.Entries.Keys.First());
    }

    private static void AssertKeys<TKey>(params TKey[] ascending)
        where TKey : notnull
    {
        var state = new TestState<Keyed<TKey>>();
        state.Run(s => ascending.Count(key => s.All.TryAdd(key, 1)));
        Assert.Equal(ascending, state.State.All.Select(static row => row.Key));
    }

    internal sealed class Ledger() : ContractState(LedgerJson.Default)
    {
        public Table<InvoiceId, Invoice> Invoices => Table<InvoiceId, Invoice>("invoices");

        public TableIndex<Invoice> ByCustomer => Invoices.Index(nameof(Invoice.Customer));

        public TableIndex<Invoice> ByPaid => Invoices.Index(nameof(Invoice.Paid));
    }

    internal sealed class Keyed<TKey>() : ContractState(LedgerJson.Default)
        where TKey : notnull
    {
        public Table<TKey, int> All => Table<TKey, int>("rows");
    }

    internal readonly record struct InvoiceId(long Value);

    internal readonly record struct CustomerId(string Value);

    [JsonConverter(typeof(SkuConverter))]
    internal sealed record Sku(string Text);

    internal abstract class Payable
    {
        public decimal Paid { get; private set; }

        public decimal Pay(decimal amount) => Paid += amount;
    }

    internal sealed class Invoice(CustomerId customer) : Payable
    {
        public CustomerId Customer { get; private set; } = customer;
    }

    internal sealed class SkuConverter : JsonConverter<Sku>
    {
        public override Sku Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            new(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, Sku value, JsonSerializerOptions options) =>
            writer.WriteStringValue(value.Text);
    }

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Invoice))]
    [JsonSerializable(typeof(InvoiceId))]
    [JsonSerializable(typeof(Sku))]
    [JsonSerializable(typeof(Guid))]
    [JsonSerializable(typeof(ulong))]
    internal sealed partial class LedgerJson : JsonSerializerContext;
}
