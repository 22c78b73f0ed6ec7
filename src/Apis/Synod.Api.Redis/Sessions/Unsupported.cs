using Synod.Api.Redis.Changes;

namespace Synod.Api.Redis.Sessions;

/// <summary>Commands of Redis that Synod does not have, and what to use instead.</summary>
internal static class Unsupported
{
    public static CommandSpec[] All =>
    [
        .. Rows(
            "xadd xread xrange xrevrange xlen xdel xack xgroup xreadgroup xinfo xtrim xclaim xautoclaim xpending "
            + "xsetid",
            "it is no job queue, because each change writes a whole value"),
        .. Rows(
            "blpop brpop blmove blmpop brpoplpush bzpopmin bzpopmax bzmpop",
            "it is no job queue, and its commands never wait for data; ask again after a pause"),
        .. Rows("move", "read the key, and write it in the other database"),
        .. Rows("sort sort_ro", "a script with declared keys can do the same"),
        .. Rows(
            "save bgsave bgrewriteaof shutdown replicaof slaveof failover migrate dump restore psync sync lastsave",
            "it is managed with the synod command line"),
        .. Rows("acl", "its users and roles are managed with synod user and synod role"),
        .. Rows("debug latency slowlog memory object monitor", "see INFO, or the page /metrics of its client port"),
        .. Rows("module swapdb function fcall fcall_ro", "a script with EVAL can use the keys of one database"),
        .. Rows("hexpire hpexpire hexpireat hpexpireat httl hpttl hpersist", "only whole keys can expire"),
        .. Rows(
            "pfadd pfcount pfmerge geoadd geodist geohash geopos georadius geosearch geosearchstore",
            "only strings, small hashes, sets, sorted sets and lists"),
    ];

    private static IEnumerable<CommandSpec> Rows(string names, string hint) => names.Split(' ').Select(name =>
        Row(name, $"ERR unknown command '{name}': Synod does not support it: {hint}"));

    private static CommandSpec Row(string name, string error) => new(name, -1, (_, _, reply) => reply.Error(error))
    {
        IsUnsupported = true,
        CheckQueued = (_, _) => error,
    };
}
