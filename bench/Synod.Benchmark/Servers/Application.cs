using System.Globalization;
using Synod.Benchmark.Clients;
using Synod.Benchmark.Rows;
using Synod.Benchmark.Running;

namespace Synod.Benchmark.Servers;

/// <summary>
/// A copy of this program with a node inside. A line of its input names a row to open, or the seconds of a round. It
/// answers each line with a number of operations, or with a failure.
/// </summary>
internal static class Application
{
    public const string Argument = "--application";

    public static Cluster Start(Site site, string _)
    {
        var cluster = site.Add(SynodServers.Name);
        cluster.IsApplication = true;
        cluster.Start(node => [Site.OwnProgram, Argument, $"{node}", $"{cluster.FirstPort}"]);
        return cluster;
    }

    public static void Serve(int number, int firstPort)
    {
        using var cluster = new Cluster(SynodServers.Name, 3, firstPort, ".", "");
        var options = new SynodNodeOptions { Name = $"n{number}", DataDirectory = $"n{number}" };
        for (var member = 0; member < cluster.Nodes; member++)
        {
            options.Members[$"n{member}"] = $"http://{cluster.AddressOf(Port.Members, member)}";
        }
        using var node =
            SynodNode.StartAsync(options.AddRegisters().AddStateMachine<Hall>(Hall.Name)).GetAwaiter().GetResult();
        EmbeddedClient.OwnNode = node;
        cluster.WaitFor<EmbeddedClient>(static embedded =>
            Task.WhenAll(embedded.Node.Keys.GetAsync("ready"), embedded.Node.Registers.GetAsync("ready")));
        ILoad? load = null;
        while (Console.ReadLine() is { } line)
        {
            try
            {
                if (double.TryParse(line, CultureInfo.InvariantCulture, out var seconds))
                {
                    Console.WriteLine(load!.Run(seconds).Operations);
                }
                else
                {
                    var row =
                        EmbeddedRows.Keys.Rows.Concat(EmbeddedRows.Registers.Rows).Single(row => row.Name == line);
                    load = row.Open(cluster,
                        [.. Enumerable.Range(0, row.Callers).Where(caller => caller % cluster.Nodes == number)]);
                    Console.WriteLine(0);
                }
            }
            catch (Exception problem)
            {
                Console.WriteLine(problem.Message.ReplaceLineEndings(" "));
            }
        }
    }
}
