using Synod.Benchmark.Running;
using Synod.Benchmark.Servers;
using static Synod.Benchmark.Rows.Content;
using ZeoRow = Synod.Benchmark.Running.Row<Synod.Benchmark.Clients.ZeoClient>;

namespace Synod.Benchmark.Rows;

internal static class ZeoRows
{
    private const int ObjectBytes = 1000;

    private static long s_nextOid = 1;

    public static ZeoRow Load { get; } = Loading("load", 100, ObjectBytes);

    public static ZeoRow Commit { get; } = Committing("commit", 1, ObjectBytes);

    public static Suite Suite { get; } = new("zeo", SynodServers.ForZeo, [Peer.Zeo],
    [
        Load,
        Load with { Name = "load, one client", Callers = 1 },
        Loading("load of 100 kB", 1, Large),
        Commit,
        Commit with { Name = "commit, one client", Callers = 1, Connections = 3 },
        Committing("commit of 100 objects", 100, ObjectBytes),
        Committing("commit of 100 kB", 1, Large),
    ]);

    public static ZeoRow Committing(string name, int objects, int bytes) => new(name, async (zeo, me) =>
    {
        var seen = me.Version;
        me.Version = await zeo.CommitAsync(OidsOf(me, objects).Select(oid => (oid, Fresh(bytes))), seen);
        Expect.That(me.Version > seen);
    });

    private static ZeoRow Loading(string name, int objects, int bytes) => new(name, async (zeo, me) =>
    {
        var number = Any(objects);
        Expect.Same(Stored(number, bytes), await zeo.LoadAsync(OidsOf(me, objects)[number], me.Version));
    })
    {
        Begin = async (zeo, me) =>
            me.Version =
                await zeo.CommitAsync(OidsOf(me, objects).Select((oid, number) => (oid, Stored(number, bytes))), 0),
    };

    private static long[] OidsOf(Caller me, int objects) =>
        (long[])(me.State ??= Enumerable.Range(0, objects).Select(static _ => s_nextOid++).ToArray());
}
