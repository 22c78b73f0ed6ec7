using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using Synod.Hosting;
using Synod.Node.Settings;
using Synod.Server.CommandLine;
using Synod.Server.Commands;

namespace Synod.Server.Development;

/// <summary>
/// The directory of one <c>synod dev</c> cluster. One process can use it at a time. It stores the number of nodes,
/// because starting another number of processes does not change the members of a cluster.
/// </summary>
internal sealed class DevDirectory : IDisposable
{
    private const string LockFile = "lock";
    private const string ClusterFile = "cluster.json";
    private const string NodesKey = "Nodes";
    private readonly FileStream _lock;

    private DevDirectory(FileStream lockFile) => _lock = lockFile;

    /// <summary>Locks the directory, creates it if necessary, and compares its data with the options.</summary>
    /// <exception cref="UserErrorException">
    /// The directory is in use, cannot be created, or has another number of nodes.
    /// </exception>
    public static DevDirectory Open(DevOptions options)
    {
        try
        {
            PrivateFiles.CreateDirectory(options.DataDirectory);
            var directory = new DevDirectory(TakeLock(options.DataDirectory));
            try
            {
                Prepare(options);
                return directory;
            }
            catch
            {
                directory.Dispose();
                throw;
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new UserErrorException(
                $"{options.DataDirectory} cannot be used: {e.Message}", SynodCommandLine.ExitCodeFailure);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _lock.Dispose();

    private static FileStream TakeLock(string directory)
    {
        try
        {
            // An advisory lock: the kernel releases it when the process ends, even after a crash.
            return new FileStream(
                Path.Combine(directory, LockFile), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e)
            when (e is not (DirectoryNotFoundException or FileNotFoundException or PathTooLongException))
        {
            throw new UserErrorException(
                $"another synod dev uses {directory}; stop it first, or use another --data-dir",
                SynodCommandLine.ExitCodeFailure);
        }
    }

    private static void Prepare(DevOptions options)
    {
        var clusterFile = Path.Combine(options.DataDirectory, ClusterFile);
        var nodes = NodesIn(clusterFile);
        if (!options.Fresh && nodes != 0 && nodes != options.Nodes)
        {
            throw new UserErrorException(
                string.Create(CultureInfo.InvariantCulture,
                    $"{options.DataDirectory} has a cluster of {nodes}, not {options.Nodes}; use --nodes {nodes}, or --fresh to delete its data"),
                SynodCommandLine.ExitCodeUsage);
        }
        // A start would make such a directory its own, and the next --fresh would delete it.
        if (DirectoriesOf(options, options.Nodes).Skip(nodes).FirstOrDefault(Directory.Exists) is { } foreign)
        {
            throw new UserErrorException(
                $"synod dev has not created {foreign}; move it away, or use another --data-dir",
                SynodCommandLine.ExitCodeFailure);
        }
        if (options.Fresh)
        {
            foreach (var node in DirectoriesOf(options, nodes).Where(Directory.Exists))
            {
                Directory.Delete(node, recursive: true);
            }
            File.Delete(clusterFile);
        }
        if (!File.Exists(clusterFile))
        {
            File.WriteAllText(clusterFile, new JsonObject { [NodesKey] = options.Nodes }.ToJsonString());
        }
        foreach (var plan in options.Plans)
        {
            PrivateFiles.CreateDirectory(options.DirectoryOf(plan.Name));
        }
        if (options.IsPrepared && options.Plans.All(plan => IsEmpty(options.DataOf(plan.Name))))
        {
            PrepareFounders(options);
        }
    }

    private static IEnumerable<string> DirectoriesOf(DevOptions options, int nodes) =>
        Enumerable.Range(1, nodes).Select(number => options.DirectoryOf(DevOptions.NameOf(number)));

    private static bool IsEmpty(string directory) =>
        !Directory.Exists(directory) || !Directory.EnumerateFileSystemEntries(directory).Any();

    private static void PrepareFounders(DevOptions options)
    {
        foreach (var plan in options.Plans)
        {
            InitCommand.Prepare(new NodeHostOptions
            {
                Name = plan.Name,
                DataDirectory = options.DataOf(plan.Name),
                ListenClientUrls = [],
                AdvertiseClientUrls = [],
                ListenPeerUrl = plan.PeerUrl,
                InitialCluster = [.. options.Plans.Select(static each => new ClusterMember(each.Name, each.PeerUrl))],
                InitialClusterToken = DevOptions.Token,
            });
        }
    }

    /// <summary>The number of nodes of the earlier start; 0 if there was none.</summary>
    private static int NodesIn(string clusterFile)
    {
        if (!File.Exists(clusterFile))
        {
            return 0;
        }
        try
        {
            var nodes = (int?)JsonNode.Parse(File.ReadAllText(clusterFile))?[NodesKey];
            return nodes is >= 1 and <= DevOptions.NodesMax ? nodes.Value : throw Unreadable();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException)
        {
            throw Unreadable();
        }

        UserErrorException Unreadable() => new(
            $"{clusterFile} is damaged, or synod dev has not created it; move it away, or use another --data-dir",
            SynodCommandLine.ExitCodeFailure);
    }
}
