// Command scrape prints the metrics of the report in a file. The tests compile it with the packages of each version.
package main

import (
	"encoding/json"
	"log"
	"os"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/expfmt"

	"github.com/quorumwatch/quorumwatch/checker"
	"github.com/quorumwatch/quorumwatch/checker/view/metrics"
)

func main() {
	text, err := os.ReadFile(os.Args[1])
	check(err)

	report := new(checker.Report)
	check(json.Unmarshal(text, report))

	registry := prometheus.NewRegistry()
	registry.MustRegister(metrics.New(func() *checker.Report { return report }))
	families, err := registry.Gather()
	check(err)

	for _, family := range families {
		_, err := expfmt.MetricFamilyToText(os.Stdout, family)
		check(err)
	}
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
