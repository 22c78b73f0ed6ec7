using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Objects.Client.Records;

namespace Synod.Objects.Client.Tests;

/// <summary>A program reads objects that another version of its types has written.</summary>
[Trait("Category", "Slow")]
public sealed class ChangedClassTests
{
    private readonly TestDatabase _database = new();

    private enum Status { New, Paid, Cancelled }

    private enum Inserted { New, Pending, Paid, Cancelled }

    private enum Appended { New, Paid, Cancelled, Refunded }

    private enum Renamed { New, Settled, Paid = Settled }

    [Flags]
    private enum Access { Read = 1, Write = 2, All = Read | Write }

    [Flags]
    private enum MoreAccess { Read = 1, Write = 2, Delete = 4, All = Read | Write | Delete }

    [Flags]
    private enum OtherAccess { Read = 1, Delete = 2, All = Read | Delete }

    [Fact]
    public async Task A_number_never_gets_another_name()
    {
        await WriteAsync<Order<Status>>(static order => order.Value = Status.Paid);
        var refusal = await Assert.ThrowsAsync<ObjectStoreException>(ReadAsync<Inserted>);
        Assert.Contains("1 is stored for Paid, but is Pending", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(Appended.Paid, await ReadAsync<Appended>());
        Assert.Equal(Renamed.Settled, await ReadAsync<Renamed?>());
    }

    [Fact]
    public async Task A_new_flag_may_join_a_combination()
    {
        await WriteAsync<Order<Access>>(static order => order.Value = Access.All);
        Assert.Equal(MoreAccess.Read | MoreAccess.Write, await ReadAsync<MoreAccess>());
        await WriteAsync<Order<MoreAccess>>(static order => order.Value = MoreAccess.All);
        await WriteAsync<Order<Access>>(static order => order.Count++);
        Assert.Equal(MoreAccess.All, await ReadAsync<MoreAccess>());
    }

    [Fact]
    public async Task The_name_of_a_combination_does_not_hide_a_changed_flag()
    {
        await WriteAsync<Order<Access>>(static order => order.Value = Access.All);
        await Assert.ThrowsAsync<ObjectStoreException>(ReadAsync<OtherAccess>);
    }

    [Fact]
    public async Task The_version_before_a_rename_reads_what_the_later_one_writes()
    {
        await WriteAsync<Order<Renamed>>(static order => order.Value = Renamed.Settled);
        Assert.Equal(Status.Paid, await ReadAsync<Status>());
    }

    [Fact]
    public async Task A_narrower_type_loses_nothing()
    {
        await WriteAsync<Order<List<double>>>(static order => order.Value = [0.5, 0.5]);
        Assert.Equal([0.5f, 0.5f], await ReadAsync<List<float>>());
        await Assert.ThrowsAsync<ObjectStoreException>(ReadAsync<HashSet<double>>);
        await WriteAsync<Order<List<double>>>(static order => order.Value = [1e300]);
        await Assert.ThrowsAsync<ObjectStoreException>(ReadAsync<List<float>>);

        var other = new TestDatabase();
        await other.Open<Values<double>>().WriteAsync(static values => values.Map.SetAsync(1, Math.PI));
        await Assert.ThrowsAsync<ObjectStoreException>(
            () => other.Open<Values<float>>().ReadAsync(static values => values.Map.GetAsync(1)));
    }

    [Fact]
    public void An_object_of_the_present_class_costs_little_more_than_its_JSON()
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(
            new Order<List<double>> { Value = [.. Enumerable.Range(0, 200).Select(static i => i / 3.0)] });
        var stored = BytesOf(() => ObjectJson.Read(json, typeof(Order<List<double>>), new([], static each => each)));
        Assert.InRange(stored / BytesOf(() => JsonSerializer.Deserialize<Order<List<double>>>(json)), 0, 4);

        static double BytesOf(Func<object?> read)
        {
            read();
            var before = GC.GetAllocatedBytesForCurrentThread();
            read();
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Fact]
    public async Task The_keys_of_a_map_are_checked()
    {
        await _database.Open<Counts<Status>>().WriteAsync(static counts => counts.Map.SetAsync(Status.Paid, 1));
        await Assert.ThrowsAsync<ObjectStoreException>(() => _database.Open<Counts<Inserted>>()
            .ReadAsync(static counts => counts.Map.GetAsync(Inserted.Pending)));
    }

    [Fact]
    public async Task Older_programs_keep_members_and_names_that_they_lack()
    {
        await WriteAsync<Order<Appended>>(static order => order.Value = Appended.Refunded);
        await WriteAsync<Order<Status>>(static order => order.Count++);
        Assert.Equal(Appended.Refunded, await ReadAsync<Appended>());

        await WriteAsync<Order<Status>>(static order => order.Value = Status.Paid);
        await WriteAsync<Order>(static order => order.Count++);
        Assert.Equal(Status.Paid, await ReadAsync<Status>());
        await Assert.ThrowsAsync<ObjectStoreException>(ReadAsync<Inserted>);
    }

    [Fact]
    public void Records_are_exchanged_with_the_release_which_has_plain_JSON()
    {
        var written = ObjectJson.Write(new Order<Status> { Value = Status.Paid }, new([], static each => each));
        Assert.Equal(Status.Paid, JsonSerializer.Deserialize<Order<Status>>(written)!.Value);
        var read = ObjectJson.Read("""{"Value":1}"""u8.ToArray(), typeof(Order<Status>), new([], static each => each));
        Assert.Equal(Status.Paid, ((Order<Status>)read).Value);
    }

    [Fact]
    public async Task A_struct_keeps_a_property_with_a_private_setter_or_none()
    {
        await WriteAsync<Order<Amount>>(static order => order.Value = new(100, 107));
        await WriteAsync<Order<ClosedAmount>>(static order => order.Count++);

        Assert.Equal(new(100, 107), await ReadAsync<ClosedAmount>());
        Assert.Equal(new(100, 107), await ReadAsync<Amount>());
    }

    [Fact]
    public async Task A_calculated_property_of_a_struct_overwrites_no_stored_value()
    {
        await WriteAsync<Order<CalculatedAmount>>(static order => order.Value = new(100));
        await WriteAsync<Order<CalculatedAmount>>(static order => order.Value = new(200));
        await WriteAsync<Order<Amount>>(static order => order.Value = new(100, 107));

        await WriteAsync<Order<CalculatedAmount>>(static order => order.Count++);
        await WriteAsync<Order<CalculatedAmount>>(static order => order.Value = order.Value with { Net = 101 });
        Assert.Equal(new(101, 107), await ReadAsync<Amount>());

        var other = new TestDatabase();
        await other.Open<Values<Amount>>().WriteAsync(static values => values.Map.SetAsync(1, new(100, 107)));
        await other.Open<Values<CalculatedAmount>>().WriteAsync(static async values =>
        {
            for (var key = 0; key > -600; key--)
            {
                await values.Map.SetAsync(key, new(key)); // The entry moves, also to other records.
            }
        });
        var amounts = other.Open<Values<Amount>>();
        Assert.Equal(new(100, 107), await amounts.ReadAsync(static async values => await values.Map.GetAsync(1)));
        Assert.Equal(new(-1, -1.19m), await amounts.ReadAsync(static async values => await values.Map.GetAsync(-1)));
    }

    [Fact]
    public async Task A_calculated_property_of_a_class_overwrites_no_stored_value()
    {
        await WriteAsync<Order<int>>(static order => order.Value = 107);
        await WriteAsync<CalculatingOrder>(static order => order.Count++);
        Assert.Equal(107, await ReadAsync<int>());
    }

    [Fact]
    public async Task A_struct_that_moves_and_changes_gets_no_value_of_another()
    {
        await WriteAsync<Order<Amount[]>>(static order => order.Value = [new(10, 1), new(20, 2)]);

        var refusal = await Assert.ThrowsAsync<ObjectStoreException>(() => WriteAsync<Order<CalculatedAmount[]>>(
            static order => order.Value = [order.Value![1] with { Net = 21 }]));

        Assert.Matches(@"CalculatedAmount.Gross.*setter.*\[JsonIgnore\]", refusal.Message);
        Assert.Equal(new Amount[] { new(10, 1), new(20, 2) }, await ReadAsync<Amount[]>());
        await WriteAsync<Order<IgnoringAmount[]>>(static order => order.Value = [order.Value![1] with { Net = 21 }]);
        Assert.Equal(new(21), Assert.Single((await ReadAsync<IgnoringAmount[]>())!));
    }

    [Fact]
    public async Task An_uncertain_mark_of_format_8_is_skipped_and_kept_until_its_property_is_ignored()
    {
        const string Marked = """[{"Net":21,"Gross":["$uncertain",[1,2]]}]""";
        await WriteAsync<Order<JsonElement>>(static order => order.Value = JsonElement.Parse(Marked));

        await WriteAsync<Order<CalculatedAmount[]>>(static order => order.Count++);

        Assert.Equal(new(21), Assert.Single((await ReadAsync<CalculatedAmount[]>())!));
        Assert.Equal(Marked, (await ReadAsync<JsonElement>()).GetRawText());
        await Assert.ThrowsAsync<ObjectStoreException>(ReadAsync<Amount[]>);
        await WriteAsync<Order<IgnoringAmount[]>>(static order => order.Count++);
        Assert.Equal("""[{"Net":21}]""", (await ReadAsync<JsonElement>()).GetRawText());
    }

    [Fact]
    public async Task Structs_that_differ_only_in_their_references_keep_their_values()
    {
        await WriteAsync<Order<List<Share>>>(
            static order => order.Value = [new(new(new Order()), 1), new(new(new Order()), 2)]);
        await WriteAsync<Order<List<CalculatedShare>>>(static order => order.Value!.Reverse());
        Assert.Equal([2, 1], (await ReadAsync<List<Share>>())!.Select(static share => share.Part));
    }

    [Fact]
    public async Task Concurrent_changes_of_a_map_keep_the_values_under_their_keys()
    {
        var amounts = _database.Open<Values<Amount>>();
        await amounts.WriteAsync(static values => values.Map.SetAsync(1, new(100, 107)));
        var attempts = 0;

        await _database.Open<Values<CalculatedAmount>>().WriteAsync(async values =>
        {
            await values.Map.SetAsync(0, new(5));
            await values.Map.SetAsync(1, new(101));
            if (attempts++ == 0)
            {
                await amounts.WriteAsync(static other => other.Map.SetAsync(2, new(200, 214)));
            }
        });

        Assert.Equal(new(200, 214), await amounts.ReadAsync(static async values => await values.Map.GetAsync(2)));
        Assert.Equal(new(101, 107), await amounts.ReadAsync(static async values => await values.Map.GetAsync(1)));
    }

    [Fact]
    public async Task An_object_can_change_after_a_clock_has_changed_what_its_struct_calculates()
    {
        await WriteAsync<Order<Deadline>>(static order => order.Value = new(1));
        Deadline.Today = 2;

        await WriteAsync<Order<Deadline>>(static order => order.Value = new(3));

        Assert.Equal(new(3), await ReadAsync<Deadline>());
    }

    [Fact]
    public async Task A_struct_may_calculate_a_reference_but_not_replace_a_stored_one()
    {
        await WriteAsync<Order<CalculatedLinks>>(static order => order.Value = new(new(new Order())));
        await WriteAsync<Order<CalculatedLinks>>(static order => order.Count++);
        await WriteAsync<Order<Links>>(static order => order.Value = order.Value with { Last = new(new Order()) });

        await Assert.ThrowsAsync<ObjectStoreException>(
            () => WriteAsync<Order<CalculatedLinks>>(static order => order.Count++));

        await WriteAsync<Order<IgnoringLinks>>(static order => order.Count++);
        Assert.Null((await ReadAsync<Links>()).Last);
    }

    [Fact]
    public async Task The_items_of_a_collection_with_a_type_name_are_not_rounded()
    {
        await WriteAsync<Order<Rates>>(static order => order.Value = [0.123456789012]);

        await Assert.ThrowsAsync<ObjectStoreException>(ReadAsync<ShortRates>);
        Assert.Equal(0.123456789012, Assert.Single((await ReadAsync<Rates>())!));
    }

    private Task WriteAsync<TRoot>(Action<TRoot> change)
        where TRoot : class, new() => _database.Open<TRoot>().WriteAsync(root =>
        {
            change(root);
            return Task.CompletedTask;
        });

    private Task<T?> ReadAsync<T>() => _database.Open<Order<T>>().ReadAsync(static o => Task.FromResult(o.Value));

    private readonly record struct Amount(decimal Net, decimal Gross);

    private record struct ClosedAmount(decimal Net, decimal Gross)
    {
        public decimal Net { get; } = Net;

        public decimal Gross { get; private set; } = Gross;
    }

    private readonly record struct CalculatedAmount(decimal Net)
    {
        public decimal Gross => Net * 1.19m;
    }

    private readonly record struct IgnoringAmount(decimal Net)
    {
        [JsonIgnore]
        public decimal Gross => Net * 1.19m;
    }

    private readonly record struct Deadline(int Day)
    {
        public static int Today { get; set; }

        public bool IsOverdue => Day < Today;
    }

    private readonly record struct Links(Ref<Order>? First, Ref<Order>? Last);

    private readonly record struct CalculatedLinks(Ref<Order>? First)
    {
        public Ref<Order>? Last => First;
    }

    private readonly record struct IgnoringLinks(Ref<Order>? First)
    {
        [JsonIgnore]
        public Ref<Order>? Last => First;
    }

    private readonly record struct Share(Ref<Order>? Order, int Part);

    private readonly record struct CalculatedShare(Ref<Order>? Order)
    {
        public int Part => Order is null ? 0 : 100;
    }

    [JsonDerivedType(typeof(Rates), "rates")]
    [SuppressMessage("Performance", "CA1852", Justification = "JSON refuses a sealed type as polymorphic.")]
    private class Rates : List<double>;

    [JsonDerivedType(typeof(ShortRates), "rates")]
    [SuppressMessage("Performance", "CA1852", Justification = "JSON refuses a sealed type as polymorphic.")]
    private class ShortRates : List<float>;

    private sealed class CalculatingOrder : Order
    {
        public int Value => 2 * Count;
    }

    private class Order
    {
        public int Count { get; set; }
    }

    private sealed class Order<T> : Order
    {
        public T? Value { get; set; }
    }

    private sealed class Values<T>
    {
        public PersistentMap<int, T> Map { get; } = new();
    }

    private sealed class Counts<T>
        where T : notnull
    {
        public PersistentMap<T, int> Map { get; } = new();
    }
}
