namespace Synod.Api.Zeo.Tests;

/// <summary>
/// Clients keep what they have loaded until they hear of a change, and never ask again. Each test repeats a race that
/// has made the caches of ZEO's clients wrong.
/// </summary>
[Trait("Category", "Slow")]
public sealed class CacheRaceTests(ServerUnderTest server) : IClassFixture<ServerUnderTest>
{
    private const int Commits = 150;

    private readonly string _name = server.NewDatabase();

    /// <summary>ZEO's issues 155 and 209: a load was answered beside the thread that reported commits.</summary>
    [Fact]
    public async Task A_load_is_never_older_than_the_commits_that_were_reported_before()
    {
        using var reader = new TestClient(server, _name);
        var writing = CommitAsync(1, Commits);
        var (heard, current) = (1UL, 0);
        while (!writing.IsCompleted)
        {
            const int AtOnce = 8;
            for (var i = 0; i < AtOnce; i++)
            {
                reader.Call("loadBefore", 1UL, heard + 1);
            }
            for (var i = 0; i < AtOnce; i++)
            {
                var answer = reader.Answer().Split(", ");
                heard = reader.TakeReportedCommits().Append(heard).Max();
                if (answer.Length == 3 && answer[2] == "nil]")
                {
                    Assert.True(TestClient.IdOf(answer[1]) >= heard, $"{answer[1]} is not current after #{heard}");
                    current++;
                }
            }
        }
        await writing;
        Assert.True(current > 0);
    }

    /// <summary>ZEO's issue 191: commits got lost while a client registered.</summary>
    [Fact]
    public async Task A_client_hears_of_the_first_commit_after_its_registration()
    {
        var writing = CommitAsync(1, Commits);
        var registrations = new List<(ulong Last, ulong Next)>();
        while (!writing.IsCompleted)
        {
            using var client = new TestClient(server);
            client.Write("M5"u8);
            var last = TestClient.IdOf(client.Ask("register", _name, false));
            client.Ask("ping");
            registrations.AddRange(client.TakeReportedCommits().Take(1).Select(next => (last, next)));
        }
        var tids = await writing;
        Assert.NotEmpty(registrations);
        Assert.All(registrations, each => Assert.Equal(tids.First(tid => tid > each.Last), each.Next));
    }

    /// <summary>A client disconnects if it hears of an older transaction after its own commit.</summary>
    [Fact]
    public async Task A_client_hears_of_its_own_commits_and_those_of_others_in_one_order()
    {
        var heard = new List<ulong>[] { [], [] };
        var own = await Task.WhenAll(CommitAsync(1, Commits, heard[0]), CommitAsync(2, Commits, heard[1]));
        var all = own[0].Concat(own[1]).Order().ToList();
        Assert.All(heard, tids => Assert.Equal(all.SkipWhile(tid => tid < tids[0]).Take(tids.Count), tids));
    }

    /// <summary>Writes an object again and again.</summary>
    /// <returns>The transactions.</returns>
    private Task<List<ulong>> CommitAsync(ulong oid, int count, List<ulong>? heard = null) => Task.Factory.StartNew(
        () =>
        {
            using var client = new TestClient(server, _name);
            var tids = new List<ulong> { 0 };
            for (var i = 0; i < count; i++)
            {
                tids.Add(client.Commit(i, (oid, tids[^1], $"{i}")));
                heard?.AddRange(client.TakeReportedCommits().Append(tids[^1]));
            }
            return tids[1..];
        },
        CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
}
