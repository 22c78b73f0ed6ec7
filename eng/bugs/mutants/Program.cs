using System.Globalization;
using System.Runtime.Loader;
using Synod.Mutants;

// The second argument is the folder of Stryker.NET, or that of the tests. Both have assemblies that are loaded late.
AssemblyLoadContext.Default.Resolving += (context, name) =>
    Path.Combine(args[1], name.Name + ".dll") is var path && File.Exists(path)
        ? context.LoadFromAssemblyPath(path)
        : null;

switch (args)
{
    case ["draw", _, var areas, var seed, var perArea, var output]:
        Sample.Draw(areas, seed, int.Parse(perArea, CultureInfo.InvariantCulture), output);
        return 0;
    case ["test", var folder, .. var projects]:
        TestServer.Serve(folder, projects);
        return 0;
    default:
        Console.Error.WriteLine("This program is a part of eng/bugs/mutants.py.");
        return 2;
}
