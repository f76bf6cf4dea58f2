package client_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"github.com/quorumwatch/quorumwatch/checker/client"
)

func Example() {
	server := startAgent() // On a node, the address is "localhost".
	defer server.Close()

	agent, err := client.New(server.URL, nil)
	if err != nil {
		log.Print(err)
		return
	}

	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()

	reading, err := agent.Report(ctx)
	switch {
	case err != nil:
		log.Print(err)
		return
	case reading.Outdated():
		fmt.Println("The state is unknown: the age of the report is", reading.Age)
	case reading.Report.Standing != nil:
		fmt.Println("The cluster is", reading.Report.Standing.State)
	}

	open, _, err := agent.Incidents(ctx, time.Now().Add(-24*time.Hour))
	if err != nil {
		log.Print(err)
		return
	}
	fmt.Println("Open incidents:", len(open))
	for _, incident := range open {
		fmt.Println(incident.Severity, incident.Title)
	}

	// Output:
	// The cluster is safe
	// Open incidents: 0
}
