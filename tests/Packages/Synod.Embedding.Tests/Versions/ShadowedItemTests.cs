using System.Text.Json;
using System.Text.Json.Serialization;
using Synod.Contracts.Typed;

namespace Synod.Embedding.Tests.Versions;

/// <summary>Objects with shadowed values move and change inside a row of an earlier release.</summary>
[Trait("Category", "Slow")]
public sealed partial class ShadowedItemTests
{
    private const string Lines = """[{"Id":1,"Net":10,"Gross":1},{"Id":2,"Net":20,"Gross":2}]""";

    private readonly SharedRows _rows = new();

    [Fact]
    public void An_item_keeps_its_amount_when_it_moves()
    {
        _rows.Put("a", Lines);
        Change<Line>(static lines => [new(3, 30), lines[1], lines[0]]);
        Change<Line>(static lines => lines[..2]);
        Assert.Equal([new(3, 30, 60), new(2, 20, 2)], Read<StoredLine>());
    }

    [Fact]
    public void An_item_that_moves_and_changes_gets_no_amount_of_another()
    {
        _rows.Put("a", Lines);

        Change<Line>(static lines => [lines[1] with { Net = 10 }]);
        Change<Line>(static lines => [lines[0] with { Net = 11 }]);

        Assert.Equal([new(2, 11)], Read<Line>());
        Assert.Contains("[1,2]", Assert.Throws<StateFormatException>(Read<StoredLine>).Message);
    }

    [Fact]
    public void Items_that_differ_only_in_their_amounts_are_not_confused()
    {
        _rows.Put("a", """[{"Id":1,"Net":10,"Gross":1},{"Id":1,"Net":10,"Gross":2}]""");
        Change<Line>(static lines => [.. lines, new(2, 20)]);
        Assert.Equal([1, 2, 40], Read<StoredLine>().Select(static line => line.Gross));

        Change<Line>(static lines => lines[1..]);

        Assert.Contains("[1,2]", Assert.Throws<StateFormatException>(Read<StoredLine>).Message);
    }

    [Fact]
    public void Equal_objects_move_with_the_items_around_them()
    {
        _rows.Put("a", JsonSerializer.Serialize<Parcel<StoredLine>[]>([new(1, new(0, 9, 1)), new(2, new(0, 9, 2))]));
        Change<Parcel<Line>>(static parcels => [parcels[1], parcels[0]]);
        Assert.Equal([2, 1], Read<Parcel<StoredLine>>().Select(static parcel => parcel.Line.Gross));
    }

    [Fact]
    public void A_setter_that_only_checks_its_value_refuses_an_uncertain_change()
    {
        _rows.Put("a", Lines);
        Change<DiscardingLine>(static lines => [lines[1], lines[0]]);
        Assert.Throws<StateFormatException>(() => Change<DiscardingLine>(static lines => [lines[1] with { Net = 5 }]));
        Assert.Equal([2, 1], Read<StoredLine>().Select(static line => line.Gross));
    }

    [Fact]
    public void Uncertain_values_do_not_pile_up()
    {
        _rows.Put("a", Lines);
        foreach (var net in Enumerable.Range(100, 40))
        {
            Change<Line>(lines => [.. lines, new(net, net)]);
            Change<Line>(lines => [lines[0] with { Net = net }]);
        }
        Assert.InRange(_rows.JsonOf("a")[0]!["Gross"]![1]!.AsArray().Count, 2, 20);
    }

    [Fact]
    public void Random_changes_neither_fail_nor_lose_nor_misplace_an_amount()
    {
        foreach (var seed in Enumerable.Range(1, 100))
        {
            Judge<Line>(seed, static (id, net) => new(id, net));
            Judge<IgnoringLine>(seed, static (id, net) => new(id, net));
        }
    }

    /// <summary>The amount of a stored line is its negative id. New lines have ids from 100 on.</summary>
    private static void Judge<T>(int seed, Func<int, int, T> create)
    {
        var random = new Random(seed);
        var test = new ShadowedItemTests();
        List<StoredLine> lines = [.. Enumerable.Range(1, 4).Select(id => new StoredLine(id, random.Next(3), -id))];
        test._rows.Put("a", JsonSerializer.Serialize(lines));
        for (var edit = random.Next(3); edit >= 0; edit--)
        {
            var line = lines[random.Next(lines.Count)];
            lines.Remove(line);
            lines.InsertRange(random.Next(lines.Count + 1), random.Next(4) switch
            {
                0 => [],
                1 => [line],
                2 => [line with { Net = random.Next(3) }],
                _ => [line, new(100 + edit, random.Next(3))],
            });
        }

        test.Change<T>(_ => [.. lines.Select(line => create(line.Id, line.Net))]);

        Assert.Equal(lines.Count, test.Read<T>().Length);
        var json = test._rows.JsonOf("a").ToJsonString();
        Assert.All(lines.Where(static line => line.Gross < 0), line => Assert.Contains($"{line.Gross}", json));
        if (Record.Exception(test.Read<StoredLine>) is not StateFormatException)
        {
            Assert.Equal(lines, test.Read<StoredLine>().Select(static l => l with { Gross = Math.Min(0, l.Gross) }));
        }
    }

    private void Change<T>(Func<T[], T[]> change) => _rows.Run<Orders<T>>(s => s.Bills["a"] = change(s.Bills["a"]));

    private T[] Read<T>() => _rows.View<Orders<T>>().Bills["a"];

    internal sealed class Orders<T>() : TypedStateMachine(OrderLinesJson.Default)
    {
        public Table<T[]> Bills => Table<T[]>("bills");
    }

    internal sealed record Parcel<T>(int Id, T Line);

    internal sealed record StoredLine(int Id, int Net, int Gross = 0);

    internal sealed record IgnoringLine(int Id, int Net, [property: JsonIgnore] int Gross = 0);

    internal sealed record Line(int Id, int Net)
    {
        public int Gross => 2 * Net;
    }

    internal sealed record DiscardingLine(int Id, int Net)
    {
        public int Gross { get => 2 * Net; set => ArgumentOutOfRangeException.ThrowIfNegative(value); }
    }

    [JsonSerializable(typeof(Act))]
    [JsonSerializable(typeof(Line[]))]
    [JsonSerializable(typeof(StoredLine[]))]
    [JsonSerializable(typeof(IgnoringLine[]))]
    [JsonSerializable(typeof(DiscardingLine[]))]
    [JsonSerializable(typeof(Parcel<Line>[]))]
    [JsonSerializable(typeof(Parcel<StoredLine>[]))]
    internal sealed partial class OrderLinesJson : JsonSerializerContext;
}
