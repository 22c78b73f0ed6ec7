using System.Globalization;
using Synod.Hosting;
using Synod.Node.Stores;

namespace Synod.Server.Serving.Apis;

/// <summary>
/// All that the server knows about an API with a port of its own. Flags, <c>synod dev</c> and the node only loop over
/// the descriptors. The host gives each port TLS and the shared limit of connections.
/// </summary>
/// <param name="name">The name in the flag <c>--listen-NAME-urls</c>.</param>
/// <param name="scheme">The scheme of its addresses. With an additional <c>s</c> they have TLS.</param>
/// <param name="port">The usual port of the protocol, which the first node of <c>synod dev</c> gets.</param>
internal abstract class ApiDescriptor(string name, string scheme, int port)
{
    /// <summary>The APIs of the server, in the order of the help.</summary>
    public static readonly IReadOnlyList<ApiDescriptor> All =
    [
        new RedisDescriptor(), new ZeroMqDescriptor(), new ZeoDescriptor(), new S3Descriptor(),
        new ZooKeeperDescriptor(),
    ];

    public string Scheme => scheme;

    public int Port => port;

    public string ListenSetting => $"listen-{name}-urls";

    public IEnumerable<ServeSetting> Settings => [new(ListenSetting, "URLS", ListenHelp), .. FurtherSettings];

    /// <summary>Who uses the API, such as "Redis clients".</summary>
    public abstract string Clients { get; }

    public virtual bool HasTls => true;

    /// <summary>The flag of <c>synod dev</c> for the API; null if it is served whenever its ports are free.</summary>
    public virtual string? DevFlag => null;

    /// <summary>Its stores whose code moves their numbers, for <c>synod recover</c>.</summary>
    public virtual IEnumerable<StorePlan> NumberingStores => [];

    /// <summary>Shows its store in the console; null if the console knows the store.</summary>
    public virtual IStoreView? View => null;

    protected abstract string ListenHelp { get; }

    protected virtual IEnumerable<ServeSetting> FurtherSettings => [];

    /// <summary>An address on this machine.</summary>
    public string LocalUrl(int localPort) =>
        string.Create(CultureInfo.InvariantCulture, $"{scheme}://127.0.0.1:{localPort}");

    /// <summary>What <c>synod dev</c> suggests to try, given the port of each node.</summary>
    public abstract string DevAdvice(IReadOnlyList<int> ports);

    /// <summary>Reads the further settings. Without addresses, the node still needs the code of the stores.</summary>
    public abstract ApiParts Read(IReadOnlyList<string> urls, ISettingReader settings);

    /// <summary>The line for the operator if a store of this API has ended the start; otherwise null.</summary>
    public virtual string? DescribeStartFailure(Exception failure) => null;
}
