using Microsoft.Extensions.Logging.Abstractions;
using Orleans;
using Orleans.Runtime;
using Synod.Client;

namespace Synod.Orleans.Tests;

/// <summary>What Orleans demands of a table of reminders.</summary>
public sealed class ReminderTableTests : IAsyncLifetime
{
    private const string Name = "pay/ä +%";

    private static readonly GrainId Ada = GrainId.Create("user", "ada/ä +%");
    private static readonly DateTime Start = new DateTime(2030, 1, 2, 3, 4, 5, DateTimeKind.Utc).AddTicks(1);

    private SynodTestCluster _cluster = null!;

    public async ValueTask InitializeAsync() =>
        _cluster = await SynodTestCluster.StartAsync(1, static node => node.RequestTimeout = TimeSpan.FromMinutes(1));

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Only_the_latest_etag_removes_a_reminder_and_no_late_request_brings_it_back()
    {
        var keys = new FaultyKeys(_cluster.Client.Keys);
        var table = Table(keys);
        var first = await table.UpsertRow(ReminderOf(Ada));
        var second = await table.UpsertRow(ReminderOf(Ada));
        var read = Assert.Single((await table.ReadRows(Ada)).Reminders);
        Assert.Equal((Ada, Name, Start, second), (read.GrainId, read.ReminderName, read.StartAt, read.ETag));

        Assert.False(await table.RemoveRow(Ada, Name, first!));
        keys.Faults.Enqueue(FaultyKeys.LoseAnswer);
        Assert.True(await table.RemoveRow(Ada, Name, second!));
        Assert.False(await table.RemoveRow(Ada, Name, second!));
        await keys.DeliverCopiesAsync();
        Assert.Null(await table.ReadRow(Ada, Name));
        Assert.Empty((await table.ReadRows(0, 0)).Reminders);
    }

    [Fact]
    public async Task Concurrent_updates_all_succeed()
    {
        var etags = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Table().UpsertRow(ReminderOf(Ada))));
        Assert.Distinct(etags);
        Assert.Contains((await Table().ReadRow(Ada, Name))!.ETag, etags);
    }

    [Fact]
    public async Task A_range_of_the_ring_has_its_end_but_not_its_beginning()
    {
        var grains = Enumerable.Range(0, 4).Select(static number => GrainId.Create("user", $"{number}")).ToList();
        await Task.WhenAll(grains.Select(grain => Table().UpsertRow(ReminderOf(grain))));
        var hashes = grains.Select(static grain => grain.GetUniformHashCode()).Order().ToList();
        uint[] ends = [0, uint.MaxValue, .. hashes, .. hashes.Select(static hash => hash - 1)];
        foreach (var (begin, end) in ends.SelectMany(begin => ends.Select(end => (begin, end))))
        {
            Assert.Equal(
                hashes.Where(hash => unchecked(hash - begin - 1 <= end - begin - 1)),
                (await Table().ReadRows(begin, end)).Reminders.Select(row => row.GrainId.GetUniformHashCode()).Order());
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_range_that_wraps_has_all_reminders_of_several_pages()
    {
        var grains = Enumerable.Range(0, 600).Select(static number => GrainId.Create("user", $"{number}")).ToList();
        await Task.WhenAll(grains.Select(grain => Table().UpsertRow(ReminderOf(grain))));
        var rows = await Table().ReadRows(uint.MaxValue / 2, uint.MaxValue / 2);
        Assert.Equal(grains.Order(), rows.Reminders.Select(static row => row.GrainId).Order());
    }

    [Fact]
    public async Task The_stored_format_is_read_beside_a_foreign_key_and_after_a_failed_attempt()
    {
        const string stored = "v1 0123456789abcdef0123456789abcdef\n"
            + """{"StartAt":"2030-01-02T03:04:05.0000001Z","Period":"1.00:00:00"}""";
        (await _cluster.Client.Keys.PutAsync("r/00000001/user/ada/pay", "other")).EnsureDone();
        (await _cluster.Client.Keys.PutAsync("r/00000002/user/bob/pay", stored)).EnsureDone();
        var table = Table(new FaultyKeys(_cluster.Client.Keys) { FailingLists = 1 });
        var read = Assert.Single((await table.ReadRows(0, 9)).Reminders);
        Assert.Equal((Start, DateTimeKind.Utc, TimeSpan.FromDays(1)), (read.StartAt, read.StartAt.Kind, read.Period));
    }

    private static ReminderEntry ReminderOf(GrainId grain) =>
        new() { GrainId = grain, ReminderName = Name, StartAt = Start, Period = TimeSpan.FromDays(1) };

    private ReminderTable Table(IKeys? keys = null) =>
        new(keys ?? _cluster.Client.Keys, "r/", NullLogger<ReminderTable>.Instance);
}
