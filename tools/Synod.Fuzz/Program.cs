using System.Text;
using SharpFuzz;
using Synod.Fuzz;

switch (args)
{
    case ["list"]:
        Console.WriteLine(string.Join('\n', FuzzTargets.All.Select(static target => target.Name)));
        return 0;
    case ["prepare", var name, var directory] when FuzzTargets.Find(name) is { } target:
        Prepare(target, directory);
        return 0;
    case ["fuzz", var name] when FuzzTargets.Find(name) is { } target:
        // A child process runs the inputs, so that the fuzzer can go on after a hang or a stack overflow.
        Fuzzer.OutOfProcess.Run(stream => target.Check(ReadInput(stream)));
        return 0;
    case ["replay", var name, .. var files] when FuzzTargets.Find(name) is { } target:
        return Array.ConvertAll(files, file => Replay(target, file)).Contains(false) ? 1 : 0;
    default:
        Console.Error.WriteLine(
            "Usage: Synod.Fuzz list | prepare TARGET DIRECTORY | fuzz TARGET | replay TARGET FILE...");
        return 2;
}

static void Prepare(FuzzTarget target, string directory)
{
    var seeds = Directory.CreateDirectory(Path.Combine(directory, "seeds")).FullName;
    foreach (var (index, seed) in target.Seeds().Index())
    {
        File.WriteAllBytes(Path.Combine(seeds, $"seed-{index}"), seed);
    }
    File.WriteAllLines(Path.Combine(directory, "assemblies"), target.Assemblies);
    File.WriteAllLines(Path.Combine(directory, "words"), target.Words.Distinct().Select(static word =>
        $"\"{string.Concat(Encoding.Latin1.GetBytes(word).Select(static value => $"\\x{value:x2}"))}\""));
}

static byte[] ReadInput(Stream stream)
{
    var buffer = new byte[FuzzTarget.InputBytesMax];
    return buffer[..stream.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false)];
}

static bool Replay(FuzzTarget target, string file)
{
    var input = File.ReadAllBytes(file);
    try
    {
        Console.WriteLine($"{file}: {(target.Check(input) ? "accepted" : "refused")}");
        return true;
    }
    catch (Exception e)
    {
        Console.WriteLine($"{file}: {e}");
        return false;
    }
}
