using System.CommandLine;
using System.Text.Unicode;
using Google.Protobuf;
using Synod.Client;
using Synod.Protocol.Etcd;
using Synod.Server.CommandLine;

namespace Synod.Server.Users;

/// <summary>Translates what an application uses into permissions for keys, and describes those.</summary>
internal sealed class GrantOptions
{
    private const string Tree = "zookeeper";

    /// <summary>The keys whose permissions open other stores.</summary>
    private static readonly string[] s_reserved = ["s3/", "zeo/", "rows/", Tree];

    private readonly Option<string[]> _prefix =
        Many("--prefix", "text", "The etcd and Redis keys, locks and channels that begin with this text.");

    private readonly Option<string[]> _exact = Many("--exact", "key", "One key.");
    private readonly Option<string[]> _bucket = Many("--bucket", "name", "An S3 bucket.");
    private readonly Option<string[]> _database = Many("--zodb", "name", "A ZODB database.");
    private readonly Option<string[]> _rows = Many("--rows", "state", "The rows of a typed state, or of STATE/TABLE.");
    private readonly Option<bool> _tree = new("--zookeeper") { Description = "ZooKeeper's tree, within its ACLs." };
    private readonly Option<bool> _all = new("--all-data") { Description = "The data of all stores." };
    private readonly Option<bool> _readOnly = new("--read-only") { Description = "Allow only reading of these." };

    public GrantOptions(Command command, bool isRevocation)
    {
        Array.ForEach<Option>([_prefix, _exact, _bucket, _database, _rows, _tree, _all], command.Add);
        if (!isRevocation)
        {
            command.Add(_readOnly);
        }
    }

    public static string Describe(Permission permission)
    {
        var key = TextOf(permission.Key);
        var keys = permission.RangeEnd.IsEmpty ? $"key {key}"
            : permission is { Key.Span: [] or [0], RangeEnd.Span: [0] } ? "all data"
            : KeyRange.Prefix(key).RangeEnd == permission.RangeEnd ? $"prefix {key}"
            : $"from {key} to {TextOf(permission.RangeEnd)}";
        return $"{permission.PermType.ToString().ToLowerInvariant()} {keys}";
    }

    public string[] BucketsOf(ParseResult parsed) => ValuesOf(parsed, _bucket);

    public List<Permission> Read(ParseResult parsed)
    {
        if (BucketsOf(parsed).FirstOrDefault(static name => name.Contains('/', StringComparison.Ordinal)) is { } path)
        {
            throw new UserErrorException([$"--bucket takes a name; for a part of a bucket, write --prefix s3/{path}"]);
        }
        foreach (var prefix in ValuesOf(parsed, _prefix))
        {
            foreach (var key in s_reserved.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)))
            {
                parsed.InvocationConfiguration.Error.WriteLine(
                    $"synod: warning: the prefix {prefix} includes {key}, which stands for a whole other store");
            }
        }
        List<KeyRange> ranges =
        [
            .. ValuesOf(parsed, _prefix).Select(KeyRange.Prefix),
            .. ValuesOf(parsed, _exact).Select(KeyRange.One),
            .. BucketsOf(parsed).Select(static name => KeyRange.Prefix($"s3/{name}/")),
            .. ValuesOf(parsed, _database).Select(static name => KeyRange.One($"zeo/{name}")),
            .. ValuesOf(parsed, _rows).Select(static name => RowsOf(name.TrimEnd('/'))),
        ];
        if (parsed.GetValue(_tree))
        {
            ranges.Add(KeyRange.One(Tree));
        }
        if (parsed.GetValue(_all))
        {
            ranges.Add(KeyRange.All);
        }
        if (parsed.GetValue(_readOnly) && ranges.Count == 0)
        {
            throw new UserErrorException(["--read-only limits only the data that this command names, as in --prefix"]);
        }
        var mode = parsed.GetValue(_readOnly) ? Permission.Types.Type.Read : Permission.Types.Type.Readwrite;
        return ranges.ConvertAll(each => new Permission { PermType = mode, Key = each.Key, RangeEnd = each.RangeEnd });
    }

    private static KeyRange RowsOf(string name) =>
        name.Contains('/', StringComparison.Ordinal) ? KeyRange.One($"rows/{name}") : KeyRange.Prefix($"rows/{name}/");

    private static string TextOf(ByteString key) => Utf8.IsValid(key.Span) && !key.ToStringUtf8().Any(char.IsControl)
        ? key.ToStringUtf8()
        : "0x" + Convert.ToHexStringLower(key.Span);

    /// <summary>An empty prefix would open all data, for example after a script has left a variable unset.</summary>
    private static string[] ValuesOf(ParseResult parsed, Option<string[]> option)
    {
        var values = parsed.GetValue(option) ?? [];
        if (values.Contains(""))
        {
            throw new UserErrorException([$"{option.Name} is empty; for the data of all stores, write --all-data"]);
        }
        return values;
    }

    private static Option<string[]> Many(string name, string value, string description) =>
        new(name) { HelpName = value, Description = description };
}
