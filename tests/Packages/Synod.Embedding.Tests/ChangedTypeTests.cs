using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Synod.Contracts;
using Synod.Contracts.Typed;
using Synod.Paxos;

namespace Synod.Embedding.Tests;

/// <summary>One version of an application writes, and another one reads the stored meaning or fails.</summary>
public sealed partial class ChangedTypeTests
{
    private readonly State _replica = new();

    internal enum Status { New, Paid, Cancelled }

    internal enum Inserted { New, Pending, Paid, Cancelled }

    internal enum Appended { New, Paid, Cancelled, Refunded }

    internal enum Renamed { New, Settled, Paid = Settled, Cancelled }

    [Flags]
    internal enum Rights { Read = 1, Write = 2 }

    [Flags]
    internal enum OtherRights { Read = 1, Delete = 2, Write = 4 }

    [Flags]
    internal enum Access { None = 0, Read = 1, Write = 2, All = Read | Write }

    [Flags]
    internal enum MoreAccess { None = 0, Read = 1, Write = 2, Delete = 4, All = Read | Write | Delete }

    internal enum Level { Low, Highest = 1, Medium = Highest }

    internal enum MoreLevels { Low, Medium, High, Highest = High }

    internal enum SwappedLevels { Medium, Low, Highest = Low }

    private State View => (State)_replica.ViewOf(_replica.Rows);

    [Fact]
    public void A_new_property_has_its_initializer_at_every_depth()
    {
        const string Json = """{"Item":"pen"}""";
        Assert.Equal(new Priced("pen"), Released<Priced>(Json));
        Assert.Equal([new Priced("pen")], Released<Box<List<Priced>>>($$"""{"Value":[{{Json}}]}""").Value);
        Assert.Equal(new Priced("pen"), Released<Dictionary<string, Priced>>($$"""{"a":{{Json}}}""")["a"]);
        Assert.Equal(new Circle(), Released<Shape>("""{"$type":"circle"}"""));
        Assert.Equal(new Size(2), Released<Box<Size?>>("""{"Value":{"Width":2}}""").Value);
    }

    [Fact]
    public void Stored_and_omitted_defaults_are_not_replaced_by_initializers()
    {
        var empty = new Priced("pen") { Currency = null!, Count = 0, Label = "" };
        Assert.Equal(empty, After<Priced, Priced>(empty));
        Assert.Equal(0, After<Sparse, Sparse>(new() { Count = 0 }).Count);
    }

    [Claim("16")]
    [Fact]
    public void A_type_that_would_read_another_value_fails()
    {
        Refused<Box<double>>("""{"Value":9007199254740993}""", "would round");
        Refused<Box<float>>("""{"Value":0.123456789012}""", "would round");
        Refused<Box<float>>("""{"Value":1e300}""", "cannot be read");
        Refused<Box<DateTimeOffset>>("""{"Value":"2020-01-01T00:00:00"}""", "has no offset");
        Refused<HashSet<int>>("[1,1]", "a set would drop");
        Refused<Dictionary<int, int>>("""{"01":1}""", "has the key 01");
        Refused<Dictionary<Status, int>>("""{"Pending":1}""", "cannot be read");
        Refused<LostSetter>("""{"Count":3}""", "no setter");
        Refused<Random>("{}", "another value at each read");
        Refused<OtherDefault>("{}", "can mean null or 0");
        Refused<Priced>("""{"Item":"pen","Removed":1}""", "Removed");
        Refused<Priced>("""{"Item":1}""", "cannot be read");
    }

    [Claim("16")]
    [Fact]
    public void A_type_that_reads_the_same_value_needs_no_upgrade()
    {
        Assert.Equal(5, Released<Box<double>>("""{"Value":5}""").Value);
        Assert.Equal(0.1f, After<Box<float>, Box<float>>(new(0.1f)).Value);
        Assert.Equal([1, 2], Released<HashSet<int>>("[1,2]"));
        Assert.Equal(1, Released<Dictionary<Inserted, int>>("""{"Paid":1}""")[Inserted.Paid]);
        Assert.Equal(0, Released<LostSetter>("""{"Count":0,"Calculated":7}""").Count);
        Assert.Equal(Appended.Paid, After<Box<Status>, Box<Appended>>(new(Status.Paid)).Value);
        Assert.Equal(Renamed.Settled, After<Box<Status>, Box<Renamed>>(new(Status.Paid)).Value);
    }

    [Claim("16")]
    [Fact]
    public void A_long_reads_every_int_and_an_int_only_the_longs_that_it_can_hold()
    {
        Assert.Equal(int.MinValue, After<Box<int>, Box<long>>(new(int.MinValue)).Value);
        Assert.Equal(5, After<Box<long>, Box<int>>(new(5)).Value);
        Assert.Throws<StateFormatException>(() => After<Box<long>, Box<int>>(new(int.MaxValue + 1L)));
    }

    [Fact]
    public void A_number_of_an_enum_never_gets_another_name()
    {
        Assert.Contains("has Paid at $.Value", Assert.Throws<StateFormatException>(
            () => After<Box<Status>, Box<Inserted>>(new(Status.Paid))).Message);
        Assert.Throws<StateFormatException>(() => Change(s => s.Of<Box<Inserted>>()["b"] = new(Inserted.Pending)));
        Assert.Throws<StateFormatException>(() => After<Box<Appended>, Box<Status>>(new(Appended.Refunded)));
        Assert.Throws<StateFormatException>(() => After<Rights, OtherRights>(Rights.Read | Rights.Write));
        Assert.Throws<StateFormatException>(
            () => After<Tree<Status>, Tree<Inserted>>(new(null, [new(null, [new(Status.Paid, [])])])));
        Change(s => s.One<Status>().Value = Status.Paid);
        Assert.Throws<StateFormatException>(() => View.One<Inserted>().Value);
    }

    [Fact]
    public void Rows_keep_the_form_of_the_release_and_its_rows_are_protected_after_a_command()
    {
        Assert.Equal(Status.Cancelled, Released<Box<Status>>("""{"Value":2}""").Value);
        Change(s => s.Of<Box<Status>>()["b"] = new(Status.Paid));
        var row = _replica.Rows.Find(new("rows", "b"))!;
        Assert.Equal(("""{"Value":1}""", 0u), (Encoding.UTF8.GetString(row.Json), row.Upgrades));
        Assert.Throws<StateFormatException>(() => View.Of<Box<Inserted>>()["a"]);
    }

    [Fact]
    public void An_upgrade_must_set_the_numbers_that_have_changed()
    {
        static JsonNode Renumber(JsonNode box)
        {
            box["Value"] = (int)box["Value"]! + 1;
            return box;
        }
        Change(s => s.Of<Box<Status>>()["a"] = new(Status.Paid));
        Assert.Throws<StateFormatException>(() => View.Of<Box<Inserted>>(box => box)["a"]);
        Change(s => s.Of<Box<Inserted>>(Renumber)["b"] = new(Inserted.Pending));
        Assert.Equal([Inserted.Paid, Inserted.Pending], View.Of<Box<Inserted>>(Renumber).Values.Select(b => b.Value));
    }

    [Fact]
    public void A_new_flag_may_join_a_combination()
    {
        Assert.Equal(MoreAccess.Read | MoreAccess.Write, After<Access, MoreAccess>(Access.All));
        Assert.Equal(Access.All, After<MoreAccess, Access>(MoreAccess.Read | MoreAccess.Write));
        Assert.Throws<StateFormatException>(() => After<MoreAccess, Access>(MoreAccess.All));
    }

    [Fact]
    public void A_second_name_may_move_to_a_new_member()
    {
        Assert.Equal(MoreLevels.Medium, After<Level, MoreLevels>(Level.Medium));
        Assert.Throws<StateFormatException>(() => View.Of<SwappedLevels>()["a"]);
        Assert.Equal(Level.Medium, After<MoreLevels, Level>(MoreLevels.Medium));
    }

    [Fact]
    public void The_version_before_a_rename_works_with_a_table_that_the_later_one_has_begun()
    {
        Assert.Equal(Status.Paid, After<Box<Renamed>, Box<Status>>(new(Renamed.Settled)).Value);
        Change(s => s.Of<Box<Status>>()["b"] = new(Status.New));
    }

    [Fact]
    public void A_renamed_member_stays_a_key()
    {
        Assert.Equal(1, Released<Dictionary<Renamed, int>>("""{"Paid":1}""")[Renamed.Settled]);
        Assert.Equal(1, Released<Dictionary<Renamed, int>>("""{"Settled":1}""")[Renamed.Settled]);
        Refused<Dictionary<Renamed, int>>("""{"Paid":1,"Settled":2}""", "key");
    }

    [Fact]
    public void An_upgrade_can_set_the_numbers_with_the_serializer()
    {
        static JsonNode Convert(JsonNode box) => JsonSerializer.SerializeToNode(
            new Box<Inserted>(Enum.Parse<Inserted>(box.Deserialize<Box<Status>>()!.Value.ToString())))!;
        Change(s => s.Of<Box<Status>>()["a"] = new(Status.Paid));
        Assert.Equal(Inserted.Paid, View.Of<Box<Inserted>>(Convert)["a"].Value);
        Assert.Throws<StateFormatException>(() => View.Of<Box<Inserted>>(box => box.DeepClone())["a"]);
    }

    [Fact]
    public void A_number_that_an_upgrade_sets_keeps_its_name_in_later_versions()
    {
        static JsonNode Pay(JsonNode box) => new JsonObject { ["Value"] = 1 };
        Store(new("rows", "a"), new("{}"u8.ToArray(), 0));
        Change(s => s.Of<Box<Status>>(Pay)["b"] = new(Status.New));
        Assert.Equal(Status.Paid, View.Of<Box<Status>>(Pay)["a"].Value);
        Assert.Throws<StateFormatException>(() => View.Of<Box<Inserted>>(Pay)["a"]);
        Assert.Throws<StateFormatException>(() => View.Of<Box<Inserted>>(Pay, box => box)["a"]);
    }

    [Fact]
    public void Collections_of_numbers_in_quotes_are_read()
    {
        Assert.Equal([7], After<Quoted, Quoted>(new([7], new() { [1] = 2 })).Ids);
        Assert.Equal([7], Released<Quoted>("""{"Sums":{"1":"2"},"Ids":["7"]}""").Ids);
    }

    [Fact]
    public void A_null_that_JSON_omits_is_not_replaced_by_the_initializer()
    {
        Assert.Equal("EUR", Released<Omitting>("{}").Currency);
        Assert.Null(After<Omitting, Omitting>(new() { Currency = null! }).Currency);
    }

    [Fact]
    public void A_calculated_property_sees_the_initializer_of_a_new_one() =>
        Assert.Equal(3, Released<Calculating>("{}").Letters);

    [Fact]
    public void Rows_of_the_present_type_cost_little_more_than_their_JSON()
    {
        Assert.InRange(CostOf(new Box<List<double>>([.. Enumerable.Range(0, 100).Select(i => i / 3.0)])), 0, 4);
        Assert.InRange(CostOf(new Box<List<Priced>>([.. Enumerable.Repeat(new Priced("pen"), 20)])), 0, 4);
        Assert.InRange(CostOf(new Box<ConsoleKey>(ConsoleKey.A)), 0, 20);
    }

    [Fact]
    public void A_kept_answer_has_its_meaning_or_fails()
    {
        Assert.Equal(Status.Paid, Run(new Ask<Status>(), "id"));
        Assert.Equal(Appended.Paid, Run(new Ask<Appended>(), "id"));
        Assert.Throws<StateFormatException>(() => Run(new Ask<Inserted>(), "id"));

        var key = new RowKey(RowKey.Answers, "id");
        Store(key, new([.. _replica.Rows.Find(key)!.Json[..sizeof(uint)], .. """{"Item":"pen"}"""u8], 0));
        Assert.Equal(new Priced("pen"), Run(new Ask<Priced>(), "id"));
    }

    /// <summary>Reads a row as the release 0.2.0 stores it.</summary>
    private T Released<T>(string json)
        where T : notnull
    {
        Store(new("rows", "a"), new(Encoding.UTF8.GetBytes(json), 0));
        return View.Of<T>()["a"];
    }

    /// <summary>The memory that a read allocates, as a multiple of that for the serializer alone.</summary>
    private double CostOf<T>(T value)
        where T : notnull
    {
        After<T, T>(value);
        var (table, json) = (View.Of<T>(), _replica.Rows.Find(new("rows", "a"))!.Json);
        return (double)BytesOf(() => table["a"]) / BytesOf(() => _replica.Json.Read(json, typeof(T)));

        static long BytesOf(Func<object?> read)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            read();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private void Refused<T>(string json, string reason)
        where T : notnull =>
        Assert.Contains(reason, Assert.Throws<StateFormatException>(() => Released<T>(json)).Message);

    private TNew After<TOld, TNew>(TOld value)
        where TOld : notnull
        where TNew : notnull
    {
        Change(state => state.Of<TOld>()["a"] = value);
        return View.Of<TNew>()["a"];
    }

    private void Change(Action<State> apply)
    {
        var work = new UnitOfWork(_replica.Rows, _replica, isReadOnly: false);
        UnitOfWork.Run(ref work, each =>
        {
            apply((State)_replica.With(each));
            return null;
        }).Changes.ForEach(change => Store(change.Key, change.Row));
    }

    private void Store(RowKey key, Row? row) => Commit(new Transaction(1, 0) { Writes = { (key, row) } });

    private void Commit(Transaction next) => ((IStateMachine)_replica).Apply(new Slot(1), next.ToBytes(), false);

    private object? Run(ICommand<State> command, string requestId)
    {
        var builder = new TransactionBuilder(_replica, _replica.Rows, 1, 0);
        Assert.True(builder.TryAdd(new StoredCommand<State>(_replica.Json, command, requestId), out var attempt));
        Commit(builder.Transaction);
        return attempt.Error is { } error ? throw error : attempt.Answer;
    }

    internal sealed class State() : TypedStateMachine(Versions.Default)
    {
        public Table<T> Of<T>(params Func<JsonNode, JsonNode>[] upgrades)
            where T : notnull => Table<T>("rows", upgrades);

        public Cell<T> One<T>()
            where T : struct => Cell<T>("cell", default);
    }

    /// <summary>All its forms have one name, as the versions of a command do.</summary>
    internal sealed record Ask<T> : ICommand<State, T>
    {
        public T Apply(State state) => (T)Enum.Parse(typeof(T), "Paid");
    }

    internal sealed record Box<T>(T Value);

    internal sealed record Tree<T>(T? Value, List<Tree<T>> Children)
        where T : struct;

    internal sealed record Priced(string Item)
    {
        public string Currency { get; init; } = "EUR";

        public int Count { get; init; } = 1;

        public string Label { get; init; } = Item + "!";

        public string? Note { get; init; }
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    internal abstract record Shape;

    internal sealed record Circle : Shape
    {
        public int Radius { get; init; } = 1;
    }

    internal readonly record struct Size
    {
        [JsonConstructor]
        public Size(int width) => Width = width;

        public int Width { get; }

        public int Height { get; init; } = 1;
    }

    internal sealed record Sparse
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Count { get; init; } = 1;
    }

    internal sealed record OtherDefault(
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Count = 1);

    [JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
    internal sealed record Quoted(HashSet<long> Ids, Dictionary<int, long> Sums);

    internal sealed record Omitting
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string Currency { get; init; } = "EUR";
    }

    internal sealed record Calculating
    {
        public string Currency { get; init; } = "EUR";

        public int Letters => Currency.Length;
    }

    internal sealed class LostSetter
    {
        public int Count { get; }

        public int Calculated => Count + 1;
    }

    internal sealed class Random
    {
        public Guid Id { get; set; } = Guid.NewGuid();
    }

    [JsonSerializable(typeof(Ask<Status>))]
    [JsonSerializable(typeof(Ask<Appended>))]
    [JsonSerializable(typeof(Ask<Inserted>))]
    [JsonSerializable(typeof(Ask<Priced>))]
    [JsonSerializable(typeof(Box<Status>))]
    [JsonSerializable(typeof(Box<Inserted>))]
    [JsonSerializable(typeof(Box<Appended>))]
    [JsonSerializable(typeof(Box<Renamed>))]
    [JsonSerializable(typeof(Box<List<Priced>>))]
    [JsonSerializable(typeof(Box<Size?>))]
    [JsonSerializable(typeof(Box<int>))]
    [JsonSerializable(typeof(Box<long>))]
    [JsonSerializable(typeof(Box<double>))]
    [JsonSerializable(typeof(Box<float>))]
    [JsonSerializable(typeof(Box<DateTimeOffset>))]
    [JsonSerializable(typeof(Tree<Status>))]
    [JsonSerializable(typeof(Tree<Inserted>))]
    [JsonSerializable(typeof(Rights))]
    [JsonSerializable(typeof(OtherRights))]
    [JsonSerializable(typeof(Access))]
    [JsonSerializable(typeof(MoreAccess))]
    [JsonSerializable(typeof(Level))]
    [JsonSerializable(typeof(MoreLevels))]
    [JsonSerializable(typeof(SwappedLevels))]
    [JsonSerializable(typeof(Quoted))]
    [JsonSerializable(typeof(Omitting))]
    [JsonSerializable(typeof(Calculating))]
    [JsonSerializable(typeof(Box<List<double>>))]
    [JsonSerializable(typeof(Box<ConsoleKey>))]
    [JsonSerializable(typeof(Dictionary<Renamed, int>))]
    [JsonSerializable(typeof(Shape))]
    [JsonSerializable(typeof(Sparse))]
    [JsonSerializable(typeof(OtherDefault))]
    [JsonSerializable(typeof(LostSetter))]
    [JsonSerializable(typeof(Random))]
    [JsonSerializable(typeof(HashSet<int>))]
    [JsonSerializable(typeof(Dictionary<string, Priced>))]
    [JsonSerializable(typeof(Dictionary<int, int>))]
    [JsonSerializable(typeof(Dictionary<Status, int>))]
    [JsonSerializable(typeof(Dictionary<Inserted, int>))]
    internal sealed partial class Versions : JsonSerializerContext;
}
