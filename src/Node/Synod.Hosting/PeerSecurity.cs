using Synod.Hosting.Machines;
using Synod.Node.Machines;
using Synod.Node.Settings;
using Synod.Storage.Disks;
using Synod.Transport.Handshakes;
using Synod.Transport.Tls;

namespace Synod.Hosting;

/// <summary>Decides how the links to peers are protected. See docs/decisions/0128.</summary>
internal static class PeerSecurity
{
    public const int SecretCharactersMin = 16;

    /// <summary>Up to format 8, a data directory had a key that follows from the secret in this folder.</summary>
    private const string StoredKeysName = "derived-from-secret";

    /// <summary>Why the secret and the certificates of a node do not fit its other settings; null if they do.</summary>
    public static string? ProblemOf(NodeHostOptions options)
    {
        List<NodeUrl> urls = [options.ListenPeerUrl, .. options.InitialCluster.Select(static each => each.PeerUrl)];
        if (options.ClusterSecret is not { } secret)
        {
            return options switch
            {
                { PeerTls.AuthorityFile: not null } => null,
                { Discovery: not null, PeerTls: null } =>
                    "--discover needs either --cluster-secret or --certs, so that strangers cannot join",
                _ when options.Discovery is not null || urls.Exists(static url => url.IsTls) =>
                    "a peer URL with https: needs --certs, or --peer-cert-file, --peer-key-file and "
                    + "--peer-trusted-ca-file",
                _ => null,
            };
        }
        if (options.PeerTls is not null)
        {
            return "the members prove themselves with either --cluster-secret or --certs; remove one of them";
        }
        if (options.PeerKeysDirectory is not null || urls.Exists(static url => url.IsZeroMq))
        {
            return "--cluster-secret does not protect ZeroMQ; use peer URLs with http:, or replace the secret by "
                + "--peer-keys from synod keys";
        }
        return secret.Trim().Length < SecretCharactersMin
            ? $"--cluster-secret needs at least {SecretCharactersMin} random characters, as from openssl rand -hex 16"
            : null;
    }

    /// <summary>Returns the options with the certificates that the links use. It changes no file.</summary>
    /// <exception cref="NodeStartException">The settings contradict each other.</exception>
    public static NodeHostOptions Apply(NodeHostOptions options)
    {
        if ((ProblemOf(options) ?? options.Discovery?.Problem()) is { } problem)
        {
            throw new NodeStartException(problem);
        }
        var certificates = options.ClusterSecret is { } secret ? SecretCertificates.Derive(secret.Trim())
            : options.PeerTls is { AuthorityFile: not null } ? options.PeerTls
            : null;
        return options.Discovery is null ? options with { PeerTls = certificates } : options with
        {
            PeerTls = certificates! with { ClusterNames = certificates.ClusterNames ?? options.Discovery.Names },
            ListenPeerUrl = options.ListenPeerUrl with { IsTls = true },
        };
    }

    /// <summary>With discovery, the platform can give the address of a member to a stranger at any time.</summary>
    public static PlainLinks PlainLinksOf(NodeHostOptions options) => options switch
    {
        { Discovery: not null } => PlainLinks.Nowhere,
        { Insecure: true } => PlainLinks.Anywhere,
        { ClusterSecret: not null } => PlainLinks.Nowhere,
        _ => PlainLinks.OnLoopback,
    };

    /// <summary>The address on which the node admits peers without a proof; null if there is none.</summary>
    public static string? PlainUrlOf(NodeHostOptions options)
    {
        var url = options.ListenPeerUrl;
        var hasCertificates = options is { ClusterSecret: not null } or { PeerTls.AuthorityFile: not null };
        var isProtected = url.IsZeroMq
            ? options.PeerKeysDirectory is not null
            : url.IsTls || (hasCertificates && !PeerLinks.MayBePlain(url, PlainLinksOf(options)));
        return isProtected || url.SocketFile is not null || options.PeersInMemory is not null ? null : url.ToString();
    }

    /// <summary>Why this node refuses a new peer URL of a member; null if it takes it.</summary>
    /// <param name="options">The node.</param>
    /// <param name="url">The new URL.</param>
    /// <param name="present">The peer URLs of all members.</param>
    /// <param name="isMove">Whether the member exists. That is how a cluster leaves TLS.</param>
    public static string? RefusalOfPeerUrl(
        NodeHostOptions options, NodeUrl url, IEnumerable<string> present, bool isMove)
    {
        if (url.IsZeroMq && options.ClusterSecret is not null)
        {
            return $"the cluster's secret does not protect ZeroMQ, as in {url}; use a peer URL with http:";
        }
        var isProtected = url.IsTls || (url.IsZeroMq && options.PeerKeysDirectory is not null);
        if (isProtected || (isMove && options.Insecure)
            || !present.Any(static each => each.StartsWith("https:", StringComparison.Ordinal)))
        {
            return null;
        }
        return $"this cluster uses TLS, but {url} does not; use a peer URL with https:"
            + (isMove ? ". To leave TLS, first start the members with --insecure" : "");
    }

    /// <summary>That key would admit the holder of a copy of the directory. Call it with the lock.</summary>
    /// <exception cref="NodeStartException">The folder cannot be deleted.</exception>
    public static void DeleteStoredKeys(IFileSystem files, string directory)
    {
        var path = Path.Combine(directory, StoredKeysName);
        try
        {
            if (!files.IsInMemory && files.DirectoryExists(path))
            {
                files.DeleteDirectory(path);
            }
        }
        catch (Exception e) when (DiskErrors.IsFailure(e))
        {
            throw new NodeStartException($"{path} has a key that is no longer needed; delete it: {e.Message}", e);
        }
    }
}
