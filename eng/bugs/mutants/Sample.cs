using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Stryker.Utilities.Logging;

namespace Synod.Mutants;

/// <summary>Draws mutants from each area, and compiles them into copies of the product's assemblies.</summary>
internal static class Sample
{
    /// <summary>Writes the assemblies and <c>mutants.json</c>, which has each area in the order of its draw.</summary>
    public static void Draw(string areasPath, string seed, int perArea, string output)
    {
        ApplicationLogging.LoggerFactory = NullLoggerFactory.Instance;
        var areas = JsonSerializer.Deserialize<Dictionary<string, string[]>>(File.ReadAllText(areasPath))!;
        var projects = areas.Values.SelectMany(files => files).Select(ProjectOf).Distinct()
            .ToDictionary(name => name, name => new MutatedProject(name));
        var drawn = new List<(string Area, Candidate Candidate)>();
        foreach (var (area, files) in areas)
        {
            var all = files.SelectMany(file => projects[ProjectOf(file)].CandidatesIn(file)).ToList();
            drawn.AddRange(all.OrderBy(each => Candidate.Hash(seed + each.Key), StringComparer.Ordinal)
                .Where(each => each.Project.Compiles(each)).Take(perArea).Select(each => (area, each)));
            Console.WriteLine($"{area}: {all.Count} mutants in {files.Length} files");
        }

        var placed = projects.Values
            .SelectMany(project => project.Compile([.. drawn.Select(each => each.Candidate)], output))
            .ToDictionary(each => each.Key, each => each.Mutant);
        Console.WriteLine($"Stryker.NET has placed {placed.Count} of {drawn.Count} drawn mutants.");
        var mutants = from each in drawn
                      where placed.ContainsKey(each.Candidate.Key)
                      let mutation = each.Candidate.Mutation
                      select new
                      {
                          key = each.Candidate.Key,
                          number = placed[each.Candidate.Key].Id,
                          is_static = placed[each.Candidate.Key].IsStaticValue,
                          area = each.Area,
                          file = each.Candidate.File,
                          line = each.Candidate.Line,
                          member = Candidate.MemberOf(mutation.OriginalNode),
                          original = Candidate.OneLine(mutation.OriginalNode),
                          replacement = Candidate.OneLine(mutation.ReplacementNode),
                      };
        File.WriteAllText(Path.Combine(output, "mutants.json"), JsonSerializer.Serialize(mutants));
    }

    private static string ProjectOf(string file) => file.Split('/')[2];
}
