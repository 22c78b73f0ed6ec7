using Synod.Api.Zeo;
using Synod.Api.Zeo.Databases;
using Synod.Hosting;
using Synod.Objects;
using Synod.Objects.RocksDb;

namespace Synod.Server.Serving.Apis;

internal sealed class ZeoDescriptor() : ApiDescriptor("zeo", "zeo", 8100)
{
    private const string Storages = "zeo-storages";
    private const string PackGc = "zeo-pack-gc";
    private const string ReadOnly = "zeo-read-only";
    private const string TransactionTimeout = "zeo-transaction-timeout";

    public override string Clients => "ZODB applications";

    public override string DevFlag => "--zodb";

    public override IStoreView View => DatabaseView.Instance;

    protected override string ListenHelp =>
        "Addresses to listen on for ZEO clients (ZODB), comma-separated, e.g. zeo://127.0.0.1:8100. If one member "
        + "has it, all keep a copy of the databases. [default: none]";

    protected override IEnumerable<ServeSetting> FurtherSettings =>
    [
        new(Storages, "NAMES",
            "The names of the databases for ZEO clients, comma-separated; the same on every node. [default: 1]"),
        new(PackGc, "true|false",
            "Whether packing removes objects that the root does not reach; the same on every node. Use false if "
            + "databases refer to each other. [default: true]"),
        new(ReadOnly, ServeSetting.Switch, "This node serves only ZEO clients that register for reading."),
        new(TransactionTimeout, "TIME",
            "A ZEO client of this node loses its transaction if it does not finish in this time after its vote. "
            + "[default: 5m]"),
    ];

    /// <summary>The databases that the settings name. Their names are also names of directories.</summary>
    public static ZeoDatabase[] ReadDatabases(ISettingReader settings)
    {
        var names = (settings.ReadText(Storages) ?? "1").Split(',', StringSplitOptions.TrimEntries);
        if (names.Distinct(StringComparer.Ordinal).Count() < names.Length || !names.All(
            static name => name.Length > 0 && name.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_')))
        {
            settings.Refuse(Storages, "names are different, and consist of letters, digits, - and _");
        }
        var (removes, isReadOnly) = (settings.ReadTruth(PackGc, true), settings.ReadTruth(ReadOnly, false));
        var timeout = settings.ReadInterval(TransactionTimeout, new TransactionLimits().VotedMax);
        return Array.ConvertAll(names, name => new ZeoDatabase(name)
        {
            RemovesUnreachable = removes,
            IsReadOnly = isReadOnly,
            TransactionTimeout = timeout,
        });
    }

    public override string DevAdvice(IReadOnlyList<int> ports)
    {
        var addresses = string.Join(", ", ports.Select(static port => $"('127.0.0.1', {port})"));
        return $"""
            ZODB applications connect with ZEO. In zope.conf or another ZConfig file:
              <zeoclient>
                {string.Join("\n    ", ports.Select(static port => $"server 127.0.0.1:{port}"))}
                blob-dir blob-cache
              </zeoclient>
            or in Python:
              import ZEO, transaction
              db = ZEO.DB([{addresses}], blob_dir='blob-cache')
              with db.transaction() as connection: connection.root.greeting = 'hello'
            """;
    }

    public override ApiParts Read(IReadOnlyList<string> urls, ISettingReader settings)
    {
        var databases = ReadDatabases(settings);
        return new(urls)
        {
            Shared =
            [
                new(Storages, string.Join(',', databases.Select(static database => database.Name))),
                new(PackGc, EqualSettings.TextOf(databases[0].RemovesUnreachable)),
            ],
            Groups = [.. databases.Select(static (database, place) => database.GroupOf((uint)place + 1))],
            GroupOf = static (number, name) => ZeoDatabase.OfGroup(name)?.GroupOf(number),
            Connections = node => new ZeoApi(node, databases, urls, node.Http.Loggers),
        };
    }

    public override string? DescribeStartFailure(Exception failure) =>
        failure is RocksDbException ? $"a database of --{ListenSetting} cannot be opened: {failure.Message}" : null;
}
