using Synod.Benchmark.Running;

namespace Synod.Benchmark.Servers;

/// <summary>Gives each cluster its folder and ports, and removes all clusters at the end, also after Ctrl-C.</summary>
internal sealed class Site : IDisposable
{
    private const int FirstPort = 30000;
    private const int PortsOfCluster = 30;

    private readonly Lock _lock = new();
    private readonly List<Cluster> _clusters = [];
    private readonly DirectoryInfo _folder;
    private readonly string _fileSystem;
    private int _started;

    public Site(DirectoryInfo parent)
    {
        parent.Create();
        _fileSystem = Programs.Run(
            "findmnt", "--noheadings", "--first-only", "--output=FSTYPE", "--target", parent.FullName).Trim();
        if (_fileSystem is "tmpfs" or "ramfs")
        {
            throw new BenchmarkException(
                $"{parent} is in memory, where a sync costs nothing: give --data a folder on a disk");
        }
        _folder = parent.CreateSubdirectory($"synod-benchmark-{Environment.ProcessId}");
    }

    public static string OwnProgram { get; } = Path.Combine(AppContext.BaseDirectory, "Synod.Benchmark");

    public Cluster Add(string name, int nodes = 3)
    {
        lock (_lock)
        {
            var folder = _folder.CreateSubdirectory($"{_started}").FullName;
            _clusters.Add(new Cluster(name, nodes, FirstPort + (PortsOfCluster * _started++), folder, _fileSystem));
            return _clusters[^1];
        }
    }

    /// <summary>Ends all servers, and deletes their data.</summary>
    public void Clear()
    {
        lock (_lock)
        {
            foreach (var cluster in _clusters)
            {
                cluster.Dispose();
                Directory.Delete(cluster.Folder, recursive: true);
            }
            _clusters.Clear();
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            Clear();
            if (Directory.Exists(_folder.FullName))
            {
                _folder.Delete(recursive: true);
            }
        }
    }
}
