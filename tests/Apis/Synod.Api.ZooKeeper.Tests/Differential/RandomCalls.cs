namespace Synod.Api.ZooKeeper.Tests.Differential;

/// <summary>Makes requests for a small tree, so that most of them meet existing nodes.</summary>
internal sealed class RandomCalls(Random random)
{
    private static readonly string[] s_oddPaths =
    [
        "/", "/zookeeper", "/zookeeper/quota", "/a/", "//a", "/a//b", "/a/.", "/a/..", "/a/...", "a", "a/b", "/ä",
        "/a/\u0001", "/a/\0", "/a/\u007f", "/a/\uf000", "/a b",
    ];

    private static readonly Ace[] s_entries =
    [
        new(31, "world", "anyone"), new(31, "world", "anyone"), new(1, "world", "anyone"), new(30, "world", "anyone"),
        new(19, "world", "anyone"), new(31, "auth", ""), new(31, "ip", "127.0.0.0/8"), new(31, "ip", "10.0.0.1"),
        new(13, "ip", "127.0.0.1"), new(31, "digest", "ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM="),
        new(16, "digest", "bob:other"),
        new(31, "x509", "CN=ann"), new(31, "digest", "ann"), new(31, "world", "some"), new(31, "ip", "1.2.3"),
        new(31, "ip", "1.2.3.4/33"), new(31, "unknown", "a"),
    ];

    /// <summary>Paths that the server has chosen.</summary>
    public List<string> Created { get; } = [];

    /// <summary>ZooKeeper 3.8 lets one kind of watch replace another, so one client has only those that stay.</summary>
    public Call Next(bool hasPersistentWatches)
    {
        var watches = !hasPersistentWatches && random.Next(2) == 0;
        return random.Next(36) switch
        {
            < 13 => Write(isPart: false),
            < 17 => Call.Multi([.. Times(4, () => Write(isPart: true))]),
            17 => Call.Multi([.. Times(4, () => Pick(Call.Get(Path()), Call.Children(Path())))])
                with
            { Op = OpCode.MultiRead },
            18 => new(OpCode.SetAcl, Pick("/a/a", "/b/b", "/c/a", "/a/b/c", "/a/"), Acl(), Version()),
            19 or 20 => new(OpCode.GetAcl, Path()),
            < 29 => new(Pick(OpCode.Exists, OpCode.GetData, OpCode.GetChildren, OpCode.GetChildren2), Path(), watches),
            29 => new(Pick(OpCode.Sync, OpCode.GetAllChildrenNumber), Path()),
            30 => new(OpCode.GetEphemerals, Pick("", "/", " ", "/a", "/b/")),
            31 => Pick(new Call(OpCode.WhoAmI), new(OpCode.Ping), new(OpCode.Reconfig, null, null, "", -1L)),
            32 when random.Next(4) == 0 =>
                Pick(Call.Digest("ann:secret"), Call.Digest("bob:"), new(OpCode.Auth, 0, "ip", "")),
            33 when hasPersistentWatches => random.Next(2) == 0
                ? new(OpCode.AddWatch, Pick("/a", "/a/b"), 0)
                : new(OpCode.AddWatch, Pick("/b", "/b/a", "/c/c"), 1),
            33 => new(OpCode.SetWatches, 0L, Paths(), Paths(), Paths()),
            // No checkWatches, because ZooKeeper 3.8 also finds the watches of other connections.
            _ => new(OpCode.RemoveWatches, Path(), hasPersistentWatches ? 3 : random.Next(1, 4)),
        };
    }

    private Call Write(bool isPart) => random.Next(11) switch
    {
        < 3 => new(Pick(OpCode.Create, OpCode.Create2), Path(), Data(), Acl(), Pick(0, 0, 0, 0, 0, 0, 1, 1, 2, 3)),
        // No other request gets this path, because ZooKeeper garbles it in replies and events.
        3 when random.Next(20) == 0 => Call.Create("/😀"),
        3 => Call.Create(Path(), CreateMode.Container, Data(), Acl()),
        4 => new(OpCode.CreateTtl, Path(), Data(), Acl(), Pick(5, 5, 6),
            isPart ? 9_000_000 : Pick(9_000_000, 0, 1L << 40)),
        < 8 => Call.Delete(Path(), Version()),
        8 when isPart => new(OpCode.Check, Path(), Version()),
        _ => Call.Set(Path(), Data(), Version()),
    };

    private string Path() => random.Next(20) switch
    {
        0 => Pick(s_oddPaths),
        < 4 when Created.Count > 0 => Created[^random.Next(1, Math.Min(Created.Count, 10) + 1)],
        _ => string.Concat(Enumerable.Range(0, Pick(1, 2, 2, 2, 3)).Select(_ => Pick("/a", "/b", "/c"))),
    };

    private string[] Paths() => [.. Times(3, Path)];

    private string? Data() => Pick(null, "", $"{random.Next()}");

    private int Version() => Pick(-1, -1, -1, 0, 1);

    private Ace[] Acl() => random.Next(4) > 0 ? Ace.Open : [.. Times(4, () => Pick(s_entries))];

    private IEnumerable<T> Times<T>(int bound, Func<T> make) =>
        Enumerable.Range(0, random.Next(bound)).Select(_ => make());

    private T Pick<T>(params T[] choices) => choices[random.Next(choices.Length)];
}
