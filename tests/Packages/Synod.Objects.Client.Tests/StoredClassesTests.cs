using System.Text;
using System.Text.Json.Serialization;
using Synod.Objects.Client.Records;
using Synod.Objects.Packing;

namespace Synod.Objects.Client.Tests;

public sealed class StoredClassesTests
{
    private readonly TestDatabase _database = new();

    private class Zoo
    {
        public int OpenSince;

        public List<string> Rules { get; } = ["do not feed"];

        public string? Director { get; private set; }

        public string Sign => $"{Director}'s zoo";

        public (int X, int Y) Place { get; set; }

        public Ref<Animal>? Favourite { get; set; }

        public PersistentMap<string, Animal> Animals { get; } = new();

        public PersistentMap<int, decimal> Prices { get; } = new();

        public void Appoint(string director) => Director = director;
    }

    /// <summary>The class of the same root in a later version of the program.</summary>
    private sealed class LaterZoo : Zoo
    {
        public string Motto { get; set; } = "be kind";
    }

    [JsonDerivedType(typeof(Bird), "bird")]
    private abstract record Animal(string Name);

    private sealed record Bird(string Name, double Span) : Animal(Name);

    private sealed record Fish(string Name) : Animal(Name);

    [Fact]
    public async Task Plain_classes_need_no_mapping()
    {
        var store = _database.Open<Zoo>();
        await store.WriteAsync(async zoo =>
        {
            zoo.Appoint("Zoë");
            zoo.OpenSince = 1844;
            zoo.Place = (3, 4);
            zoo.Rules.Add("do not climb");
            zoo.Favourite = new Bird("Hugin", double.NaN);
            await zoo.Animals.SetAsync("Munin", new Bird("Munin", 1.3));
            await zoo.Prices.SetAsync(18, 9.99m);
        });
        await store.ReadAsync(async zoo =>
        {
            Assert.Equal(("Zoë's zoo", 1844, (3, 4)), (zoo.Sign, zoo.OpenSince, zoo.Place));
            Assert.Equal(["do not feed", "do not climb"], zoo.Rules);
            Assert.Equal(new Bird("Hugin", double.NaN), await zoo.Favourite!.LoadAsync());
            Assert.Equal(new Bird("Munin", 1.3), await zoo.Animals.GetAsync("Munin"));
            Assert.Equal(9.99m, await zoo.Prices.GetAsync(18));
        });
        var record = Encoding.UTF8.GetString(_database.Commits[0].Writes[0].Data.Span);
        Assert.DoesNotContain("Sign", record, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_class_that_would_not_be_loaded_again_is_refused()
    {
        var refused = await Assert.ThrowsAsync<ArgumentException>(
            () => _database.Open<Zoo>().WriteAsync(zoo => zoo.Animals.SetAsync("Nemo", new Fish("Nemo"))));
        Assert.Contains("JsonDerivedType(typeof(Fish)", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_new_version_of_a_class_reads_old_objects_and_does_not_write_them_without_a_change()
    {
        await _database.Open<Zoo>().WriteAsync(zoo =>
        {
            zoo.Appoint("Ida");
            return Task.CompletedTask;
        });
        var later = _database.Open<LaterZoo>();
        Assert.Equal("Ida, be kind", await later.WriteAsync(zoo => Task.FromResult($"{zoo.Director}, {zoo.Motto}")));
        Assert.Single(_database.Commits);
        await later.WriteAsync(zoo => Task.FromResult(zoo.Motto = "be quiet"));
        Assert.Equal("be quiet", await later.ReadAsync(zoo => Task.FromResult(zoo.Motto)));
    }

    [Fact]
    public void Packing_finds_the_references_of_a_record_and_not_its_sets()
    {
        var record = new ObjectRecord("{\"Q\":0}"u8.ToArray(), [5, 7], [(9, -1), (11, 12)]);
        var scanner = new PickleReferences();
        Assert.True(scanner.TryScan(record.ToBytes()));
        Assert.Equal([5UL, 7UL], scanner.Found);
        Assert.True(record.IsSameAs(ObjectRecord.Read(record.ToBytes())));
        Assert.Throws<ObjectStoreException>(() => ObjectRecord.Read("c__main__\nThing\n.N."u8.ToArray()));
    }
}
