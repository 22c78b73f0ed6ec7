using System.CommandLine;
using System.Text.Unicode;
using Google.Protobuf;
using Synod.Client;
using Synod.KeyValue.Access;
using Synod.Protocol.Etcd;
using Synod.Server.CommandLine;

namespace Synod.Server.Users;

/// <summary>Translates what an application uses into permissions, and describes those.</summary>
internal sealed class GrantOptions
{
    private readonly bool _isRevocation;

    private readonly Option<string[]> _prefix =
        Many("--prefix", "text", "The etcd and Redis keys, locks and channels that begin with this text.");

    private readonly Option<string[]> _exact = Many("--exact", "key", "One key.");
    private readonly Option<string[]> _bucket = Many("--bucket", "name", "An S3 bucket, or BUCKET/PREFIX.");
    private readonly Option<string[]> _database = Many("--zodb", "name", "A ZODB database.");
    private readonly Option<string[]> _rows = Many("--rows", "state", "The rows of a typed state, or of STATE/TABLE.");
    private readonly Option<string[]> _tree =
        Many("--zookeeper", "path", "This subtree of ZooKeeper, or without a path the whole tree, within its ACLs.");

    private readonly Option<bool> _all = new("--all-data") { Description = "The data of all stores." };
    private readonly Option<bool> _readOnly = new("--read-only") { Description = "Allow only reading of these." };

    public GrantOptions(Command command, bool isRevocation)
    {
        _isRevocation = isRevocation;
        _tree.Arity = ArgumentArity.ZeroOrMore;
        Array.ForEach<Option>([_prefix, _exact, _bucket, _database, _rows, _tree, _all], command.Add);
        if (!isRevocation)
        {
            command.Add(_readOnly);
        }
    }

    public static string Describe(Permission permission)
    {
        var grant = AccessClient.GrantOf(permission);
        var mode = permission.PermType.ToString().ToLowerInvariant();
        var key = TextOf(permission.Key);
        if (grant.Store == GrantStore.ZooKeeper && StoreNames.PathOf(grant) is not (null or "/"))
        {
            return $"{mode} subtree {TextOf(ByteString.CopyFrom(permission.Key.Span[StoreNames.Tree.Length..]))}";
        }
        if (permission is { Key.Span: [] or [0], RangeEnd.Span: [0] })
        {
            return $"{mode} all {(grant.Store == GrantStore.All ? "data" : StoreNames.WordOf(grant.Store))}";
        }
        var keys = permission.RangeEnd.IsEmpty ? $"key {key}"
            : KeyRange.Prefix(key).RangeEnd == permission.RangeEnd ? $"prefix {key}"
            : $"from {key} to {TextOf(permission.RangeEnd)}";
        return $"{mode} {keys}{(LooksLikeOtherStore(permission) ? " (only keys)" : "")}";
    }

    public string[] BucketsOf(ParseResult parsed) =>
        [.. ValuesOf(parsed, _bucket).Select(static path => path.Split('/')[0]).Distinct()];

    public List<Permission> Read(ParseResult parsed)
    {
        var mode = parsed.GetValue(_readOnly) ? Permission.Types.Type.Read : Permission.Types.Type.Readwrite;
        var hasWholeTree = parsed.GetResult(_tree) is { Implicit: false, Tokens: [] };
        var subtrees = hasWholeTree ? ["/"] : ValuesOf(parsed, _tree);
        List<Permission> permissions =
        [
            .. In(GrantStore.Keys, ValuesOf(parsed, _prefix).Select(KeyRange.Prefix)),
            .. In(GrantStore.Keys, ValuesOf(parsed, _exact).Select(KeyRange.One)),
            .. In(GrantStore.S3, ValuesOf(parsed, _bucket).Select(ObjectsOf)),
            .. In(GrantStore.Zodb, ValuesOf(parsed, _database).Select(static name => KeyRange.One($"zeo/{name}"))),
            .. In(GrantStore.Rows, ValuesOf(parsed, _rows).Select(static name => RowsOf(name.TrimEnd('/')))),
            .. In(GrantStore.ZooKeeper, subtrees.Select(SubtreeOf)),
            .. In(GrantStore.All, parsed.GetValue(_all) ? [KeyRange.All] : []),
        ];
        if (parsed.GetValue(_readOnly) && permissions.Count == 0)
        {
            throw new UserErrorException(["--read-only limits only the data that this command names, as in --prefix"]);
        }
        if (!_isRevocation && permissions.Find(LooksLikeOtherStore) is { } keys)
        {
            parsed.InvocationConfiguration.Error.WriteLine(
                $"synod: {TextOf(keys.Key)} names keys of etcd and Redis; other stores need --bucket, --zodb, --rows "
                + "or --zookeeper");
        }
        return permissions;

        IEnumerable<Permission> In(GrantStore store, IEnumerable<KeyRange> ranges) =>
            from range in ranges
            let word = StoreNames.WordOf(store)
            select new Permission { PermType = mode, Key = range.Key, RangeEnd = range.RangeEnd, Store = word };
    }

    private static bool LooksLikeOtherStore(Permission permission) =>
        AccessClient.GrantOf(permission) is { Store: GrantStore.Keys } grant && StoreNames.IsMeantForStore(grant);

    private static KeyRange ObjectsOf(string path) => path.StartsWith('/')
        ? throw new UserErrorException(["--bucket begins with the name of the bucket, as in photos or photos/ann/"])
        : KeyRange.Prefix(path.Contains('/', StringComparison.Ordinal) ? $"s3/{path}" : $"s3/{path}/");

    private static KeyRange SubtreeOf(string path)
    {
        var trimmed = path.EndsWith('/') ? path[..^1] : path;
        if (!path.StartsWith('/') || trimmed.Split('/').Skip(1).Any(static name => name is "" or "." or ".."))
        {
            throw new UserErrorException(["--zookeeper takes a path such as /shop, or nothing for the whole tree"]);
        }
        return KeyRange.One(StoreNames.Tree + trimmed);
    }

    private static KeyRange RowsOf(string name) =>
        name.Contains('/', StringComparison.Ordinal) ? KeyRange.One($"rows/{name}") : KeyRange.Prefix($"rows/{name}/");

    private static string TextOf(ByteString key) => Utf8.IsValid(key.Span) && !key.ToStringUtf8().Any(char.IsControl)
        ? key.ToStringUtf8()
        : "0x" + Convert.ToHexStringLower(key.Span);

    private string[] ValuesOf(ParseResult parsed, Option<string[]> option)
    {
        var values = parsed.GetValue(option) ?? [];
        if (!_isRevocation && values.Any(static value => value.Contains('*', StringComparison.Ordinal)))
        {
            throw new UserErrorException(
                [$"{option.Name} takes no pattern; for all keys that begin with shop:, write --prefix shop:"]);
        }
        return values;
    }

    private static Option<string[]> Many(string name, string value, string description) =>
        new(name) { HelpName = value, Description = description };
}
