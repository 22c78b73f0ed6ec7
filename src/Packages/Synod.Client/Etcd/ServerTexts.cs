namespace Synod.Client.Etcd;

/// <summary>Servers use the exact error texts of etcd. Applications get them without its internal names.</summary>
internal static class ServerTexts
{
    private static readonly (string Server, string Plain)[] Phrases =
    [
        ("etcdserver: ", ""),
        ("mvcc: ", ""),
        ("database space exceeded", "the store or its disk is full; delete keys, or give the members more space"),
        ("txn request", "the transaction"),
        ("Peer URLs already exists", "another member has this URL"),
        ("re-configuration failed due to not enough started members",
            "the other running members would be no majority; first start or remove the members that are down"),
    ];

    public static string Plain(string text) => Phrases.Aggregate(
        text, static (text, phrase) => text.Replace(phrase.Server, phrase.Plain, StringComparison.Ordinal));
}
