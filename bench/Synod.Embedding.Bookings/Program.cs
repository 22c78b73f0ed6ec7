// Three instances of an application book seats, with typed state and with PostgreSQL. The systems take turns.
//
//     dotnet run -c Release --project bench/Synod.Embedding.Bookings -- DIRECTORY ROUNDS SECONDS PEER
//     dotnet run -c Release --project bench/Synod.Embedding.Bookings -- ranges DIRECTORY
//     dotnet run -c Release --project bench/Synod.Embedding.Bookings -- commands|lookups|conversion
//
// PEER is the folder with the programs of PostgreSQL, or the executable of another build of this program.
// The directory must be on a real disk. On Debian 12, the programs of PostgreSQL are in /usr/lib/postgresql/15/bin.
using System.Globalization;
using Synod.Embedding.Bookings;
using Synod.Embedding.Proposals;

if (args is ["instance", var system, var number, var own])
{
    await Instances.RunOneAsync(system, int.Parse(number, CultureInfo.InvariantCulture), own);
    return 0;
}
if (args is ["commands"])
{
    BatchWork.MeasureCommands();
    return 0;
}
if (args is ["lookups"] or ["conversion"])
{
    await (args[0] == "lookups" ? BatchWork.MeasureLookupsAsync() : BatchWork.MeasureConversionAsync());
    return 0;
}
if (args is not (["ranges", _] or [_, _, _, _]))
{
    Console.Error.WriteLine("usage: DIRECTORY ROUNDS SECONDS PEER, ranges DIRECTORY, commands, lookups, conversion");
    return 2;
}

var directory = Directory.CreateDirectory(Path.Combine(args[args.Length == 2 ? 1 : 0], Path.GetRandomFileName()));
try
{
    await (args.Length == 2 ? SynodBookings.MeasureRangesAsync(directory.FullName) : CompareAsync());
}
finally
{
    directory.Delete(recursive: true);
}
return 0;

async Task CompareAsync()
{
    var rounds = int.Parse(args[1], CultureInfo.InvariantCulture);
    var seconds = int.Parse(args[2], CultureInfo.InvariantCulture);
    var otherBuild = args is [_, _, _, var path] && File.Exists(path) ? path : null;
    await using var servers = otherBuild is null && args is [_, _, _, var bin]
        ? new PostgresServers(bin, Path.Combine(directory.FullName, "postgres"))
        : null;
    if (servers is not null)
    {
        await servers.StartAsync();
    }
    var name = servers is null ? "other" : "postgres";
    using var synod = new Instances("synod", directory.FullName);
    using var peer = new Instances(name, Path.Combine(directory.FullName, "peer"), otherBuild);
    await Task.WhenAll(synod.FillAsync(), peer.FillAsync());
    Console.WriteLine("medians: requests per second, p50 and p99 in ms at the slowest instance, processor time each");
    foreach (var load in Instances.Loads)
    {
        List<Load> own = [], other = [];
        await synod.RunAsync(load, 3 * seconds, static () => []); // The runtime compiles the hot methods again.
        await peer.RunAsync(load, 3 * seconds, () => servers?.Processes() ?? []);
        for (var round = 0; round < rounds; round++)
        {
            own.Add(await synod.RunAsync(load, seconds, static () => []));
            other.Add(await peer.RunAsync(load, seconds, () => servers?.Processes() ?? []));
        }
        var ratios = own.Zip(other, static (one, another) => one.PerSecond / another.PerSecond).ToList();
        var (first, second) = (Load.MedianOf(own), Load.MedianOf(other));
        Console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{load}: synod {first} {first.ProcessorTime:F0} us, {name} {second} {second.ProcessorTime:F0} us, "
            + $"ratio of the rates {Load.MiddleOf(ratios):F2} ({ratios.Min():F2} to {ratios.Max():F2})"));
    }
}
